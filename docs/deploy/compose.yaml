# GoKeyDB nodes on one Docker host, all with the same command. ../how-to/discovery.md says how to run and grow them.
name: gokeydb
services:
  gokeydb:
    image: gokeydb:0.1.0
    # The service's name resolves to all its containers.
    command: [--expect=3, --join=gokeydb:9080, --bind=0.0.0.0]
    deploy:
      replicas: 3
      resources:
        limits: {memory: 1G} # a node sizes its caches and queues by the memory limit
    environment:
      GOKEYDB_CLUSTER_SECRET: ${GOKEYDB_CLUSTER_SECRET:?put it into the file .env}
    # Without a name, so that each container has a volume of its own. "docker compose down" abandons them: use "stop".
    volumes: [/data]
    ports: ["127.0.0.1::8080"] # "docker compose port gokeydb 8080" shows the host's port
    restart: unless-stopped
    stop_grace_period: 60s
    healthcheck:
      test: [CMD, node, -e, "fetch('http://127.0.0.1:8080/readyz').then(({ ok }) => process.exit(ok ? 0 : 1))"]
      interval: 10s
      start_period: 60s
