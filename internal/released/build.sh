#!/bin/bash
# build.sh [COMMIT]: builds a commit (default: the last release) once and prints its cache directory, which holds the
# programs operator and instance and the commit's config directory.
set -euo pipefail
cd "$(dirname "$0")"
commit=${1:-$(cat commit)}
dir=${CNMSQL_CACHE:-$HOME/.cache/cnmsql}/releases/$commit
if [ ! -d "$dir" ]; then
  mkdir -p "${dir%/*}"
  work=$(mktemp -d "$dir.XXXXXX")
  trap 'rm -rf "$work"' EXIT
  ./extract.sh "$commit" "$work/source"
  echo "compiling the release $commit; the first time takes a few minutes" >&2
  (cd "$work/source" && CGO_ENABLED=0 go build -trimpath -buildvcs=false -o "$work/built/" \
    -ldflags "-s -w -X cnmsql.co/operator/cmd/internal/program.version=${commit:0:7}" ./cmd/operator ./cmd/instance)
  mv "$work/source/config" "$work/built/config"
  mv -T "$work/built" "$dir" || [ -d "$dir" ] # a concurrent run may have finished first
fi
echo "$dir"
