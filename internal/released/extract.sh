#!/bin/bash
# extract.sh COMMIT DIR: writes the files of a released commit into DIR.
set -euo pipefail
cd "$(dirname "$0")/../.."
if ! git cat-file -e "$1^{commit}" 2>/dev/null; then
  echo "the released commit $1 is not in this checkout. In a shallow clone, run: git fetch --unshallow" >&2
  echo "Without a git repository, use a full clone instead." >&2
  exit 1
fi
mkdir -p "$2"
git archive "$1" | tar -x -C "$2"
