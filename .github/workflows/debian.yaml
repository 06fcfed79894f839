# Runs a command for the other workflows. The lab needs Debian, root, and the host's cgroups, and GitHub has no Debian
# runner, so the command runs in a privileged container.
name: Run on Debian
on:
  workflow_call:
    inputs:
      name: {type: string, required: true, description: Names the uploaded logs}
      command: {type: string, required: true}
      cache: {type: string, default: test-lab, description: Jobs with the same value share their caches}
      timeout-minutes: {type: number, default: 90}
permissions:
  contents: read
jobs:
  run:
    name: ${{ inputs.name }}
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ inputs.timeout-minutes }}
    steps:
    - uses: actions/checkout@v5
      with:
        fetch-depth: 0 # the compatibility checks build earlier commits
        persist-credentials: false
    - uses: mamba-org/setup-micromamba@v2
      with:
        micromamba-binary-path: ${{ runner.temp }}/bin/micromamba
        init-shell: none
    - uses: actions/setup-node@v5 # for Azurite, whose dependencies need a newer Node.js than Debian 12 has
      with:
        node-version: 20
    - uses: actions/cache@v4
      with:
        path: ${{ runner.temp }}/cache
        key: debian-${{ inputs.cache }}.${{ hashFiles('**/go.sum', 'go.tools.sum', '.ci/**', '.golangci.yml', 'e2e/lab/**') }}
        restore-keys: debian-${{ inputs.cache }}.
    - name: Prepare the runner
      run: .github/prepare-runner
    - name: Run
      env:
        COMMAND: ${{ inputs.command }}
      # The lab's state and cache are volumes, because containerd cannot put overlayfs on the container's overlayfs.
      run: |
        node=$(readlink -f "$(command -v node)")
        docker run --rm --init --privileged --cgroupns=host --env CI=true --env DEBIAN_FRONTEND=noninteractive \
          --env GOCACHE=/cache/build --env GOMODCACHE=/cache/modules --env CNMSQL_CACHE=/cache/cnmsql --volume "$RUNNER_TEMP/cache:/cache" \
          --volume "$RUNNER_TEMP/bin/micromamba:/usr/local/bin/micromamba:ro" --volume /lib/modules:/lib/modules:ro \
          --volume "${node%/bin/node}:/opt/node:ro" --volume /var/tmp --volume "$PWD:/src" --workdir /src \
          golang:1.26-bookworm bash -ec "
            git config --global safe.directory /src
            ln -s /opt/node/bin/node /opt/node/bin/npm /usr/local/bin
            apt-get update -q
            apt-get install -qy --no-install-recommends e2fsprogs kmod nftables procps xfsprogs
            $COMMAND"
    - name: Give the runner access to the files that root wrote
      if: always()
      run: sudo chown -R "$(id -u)" . "$RUNNER_TEMP"
    - uses: actions/upload-artifact@v4
      if: failure()
      with:
        name: logs-${{ inputs.name }}
        path: dist
        if-no-files-found: ignore
        retention-days: 14
