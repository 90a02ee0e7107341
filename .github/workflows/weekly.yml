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
          # The fault matrix. Some rows run longer than by default, since leaks and rare bugs need time or data.
          - name: soak
            args: --minutes 90
          - name: restarts
            args: --faults 150
          - name: store
          - name: scans
            args: --keys 1000000
          - name: idle-watches
          - name: transfers
          - name: failover
          - name: embedded
          - name: bank
            args: --faults 20
          - name: payouts
          - name: crashes
            args: --faults 200
          - name: damage
            args: --faults 120
          - name: endurance
            args: --minutes 60
            packages: wrk
          - name: network
          - name: links
          - name: zones
          - name: machines
          - name: cores
          - name: two-nodes
          - name: bootstrap
          - name: deploys
          - name: embedded-deploys
          - name: scale-ins
          - name: embedded-scale-ins
          - name: upgrade
          - name: scale
            args: --keys 1000000
          - name: growth
          - name: routing
          - name: capacity
          # The other suites.
          - name: kubo
          - name: zone-latency
          - name: peers
          - name: backup
          - name: import
            packages: etcd-client etcd-server redis-server
          - name: memory
          - name: overload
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
          - name: queue-faults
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
      args: ${{ matrix.args }}
