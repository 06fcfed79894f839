#!/bin/bash
# emulator.sh azurite|fake-gcs-server prints the path of an emulator for tests, and installs it the first time. Azurite
# comes from npm and needs Node.js. fake-gcs-server is compiled in its own module: neither Debian nor conda-forge has it.
set -euo pipefail

AZURITE=3.35.0 # later versions need a newer Node.js than Debian has
FAKE_GCS_SERVER=v1.56.1

fail() { echo "emulator.sh: $1" >&2; exit 1; }

cache=${CNMSQL_CACHE:-${HOME:-/root}/.cache/cnmsql}/cloud
case ${1:-} in
azurite) dir=$cache/azurite-$AZURITE program=node_modules/azurite/dist/src/blob/main.js ;;
fake-gcs-server) dir=$cache/fake-gcs-server-$FAKE_GCS_SERVER program=fake-gcs-server ;;
*) fail "unknown emulator \"${1:-}\": use azurite or fake-gcs-server" ;;
esac

if [ ! -f "$dir/$program" ]; then
  mkdir -p "$cache"
  work=$(mktemp -d "$cache/work.XXXXXX")
  trap 'rm -rf "$work"' EXIT
  mkdir "$work/new"
  if [ "$1" = azurite ]; then
    command -v npm >/dev/null || fail "install Node.js and npm, which Azurite needs"
    npm install --prefix "$work/new" --ignore-scripts --omit=dev --no-audit --no-fund --loglevel=error "azurite@$AZURITE" >&2
  else
    echo "compiling fake-gcs-server, which takes a few minutes" >&2
    module=github.com/fsouza/fake-gcs-server@$FAKE_GCS_SERVER
    source=$(cd "$work" && go mod download "$module" && go list -m -f '{{.Dir}}' "$module")
    (cd "$source" && CGO_ENABLED=0 go build -trimpath -ldflags '-s -w' -o "$work/new/$program" . >&2)
  fi
  # Another run may have been faster.
  mv -T "$work/new" "$dir" 2>/dev/null || [ -f "$dir/$program" ] || fail "remove $dir, which is incomplete"
fi
echo "$dir/$program"
