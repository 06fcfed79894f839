name: Nightly
on:
  schedule:
  - cron: 17 2 * * *
  workflow_dispatch:
permissions:
  contents: read
jobs:
  extended:
    strategy:
      fail-fast: false
      matrix:
        include:
        - name: gate
          command: make gate
        - name: slice-of-the-day
          command: make slice
        - name: oldest-kubernetes
          command: make test-lab KUBERNETES_VERSION=1.33
        - name: chaos
          command: make chaos DURATION=30m ARCHIVE=1 SEED=${{ github.run_number }}
        - name: races
          command: make test-e2e RACE=1; make chaos RACE=1 ARCHIVE=1 SEED=${{ github.run_number }}
        - name: simulators
          command: make sim-all SEED=${{ github.run_number }}000000
        - name: recovery-simulator
          command: make sim-recovery SEED=${{ github.run_number }}000000
        - name: vulnerabilities
          command: make vulncheck
    uses: ./.github/workflows/debian.yaml
    with:
      name: ${{ matrix.name }}
      command: ${{ matrix.command }}
      timeout-minutes: 350
