name: Test
on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
permissions:
  contents: read
concurrency:
  group: test-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}
jobs:
  test:
    # The three parts of .ci/run.
    strategy:
      fail-fast: false
      matrix:
        target: [test, lint, test-lab]
    uses: ./.github/workflows/debian.yaml
    with:
      name: ${{ matrix.target }}
      command: make ${{ matrix.target }} SLOW=1 BESIDE=
      cache: ${{ matrix.target }}
  actionlint:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
    - uses: actions/checkout@v5
      with:
        persist-credentials: false
    - uses: mamba-org/setup-micromamba@v2
      with:
        init-shell: none
    - run: |
        actionlint=$(.ci/tool actionlint)
        "$actionlint"
