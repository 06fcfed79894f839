#!/bin/bash
# conda.sh OUT PACKAGE=VERSION... installs packages of conda-forge into the new directory OUT.
set -euo pipefail
out=$1
shift
micromamba create --quiet --yes --prefix "$out" --override-channels --channel conda-forge "$@" || {
  echo "cannot download from conda-forge: $*. Check the network and micromamba's proxy settings." >&2
  exit 1
}
