name: Nightly

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  suite:
    strategy:
      fail-fast: false
      matrix:
        include:
          - name: long
          - name: many-seeds
          - name: mutants
          - name: ui
            packages: chromium fonts-liberation
    uses: ./.github/workflows/suite.yml
    with:
      name: ${{ matrix.name }}
      packages: ${{ matrix.packages }}
