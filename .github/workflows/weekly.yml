name: Weekly

on:
  schedule:
    - cron: '17 6 * * 0'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  suite:
    strategy:
      fail-fast: false
      matrix:
        include:
          - name: package-older
          - name: ui-long
            packages: chromium fonts-liberation
          - name: soak
          - name: upgrade
          - name: network
          - name: peers
          - name: bootstrap
          - name: deploys
          - name: links
          - name: zones
          - name: backup
          - name: import
            packages: etcd-client etcd-server redis-server
          - name: crashes
          - name: memory
          - name: overload
          - name: scale
          - name: growth
          - name: capacity
          - name: moves
          - name: endurance
            packages: wrk
          - name: damage
            packages: wrk
          - name: store
          - name: transfers
          - name: embedded
          - name: bank
          - name: level
          - name: runtimes
          - name: hosts
          - name: recipes
            packages: redis-server
          - name: proxies
            packages: caddy haproxy nginx varnish
          - name: clients
            packages: apache2-utils caddy default-jdk-headless golang-go haproxy httpie libwww-perl nginx php-cli php-curl python3-aiohttp python3-httpx python3-pycurl python3-requests python3-urllib3 ruby varnish wrk
          - name: sentinel
          - name: socket-io
          - name: python-queues
          - name: npm-start
            packages: tcl
          - name: applications
            packages: php-cli php-laravel-framework php-redis php-symfony-redis-messenger prometheus-redis-exporter redis-server ruby-sidekiq
          - name: queue-failover
            packages: redis-server
          - name: long-commands
          - name: queue-backlog
          - name: redis-types
            packages: tcl
          - name: against-redis
            packages: redis-server
    uses: ./.github/workflows/suite.yml
    with:
      name: ${{ matrix.name }}
      packages: ${{ matrix.packages }}
