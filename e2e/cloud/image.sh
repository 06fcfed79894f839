#!/bin/bash
# image.sh azurite|fake-gcs-server OUT.tar writes the image lab.local/EMULATOR:1, with the emulator and /tokens.
set -euo pipefail

here=$(cd "$(dirname "$0")" && pwd)
program=$("$here/emulator.sh" "$1")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
(cd "$here" && CGO_ENABLED=0 go build -trimpath -o "$work/tokens" ./tokens)

files=("/server=$program")
if [ "$1" = azurite ]; then
  node=$(readlink -f "$(command -v node)")
  files=("/server=$node" "/node_modules=${program%/azurite/dist/*}")
  for library in $(ldd "$node" | grep -o '/[^ ]*'); do files+=("$library=$(readlink -f "$library")"); done
  # Debian's Node.js loads some of its built-in modules from here.
  if [ -d /usr/share/nodejs ]; then files+=(/usr/share/nodejs=/usr/share/nodejs); fi
fi
"$here/../lab/lab" image "$2" "lab.local/$1:1" /server "/tokens=$work/tokens" "${files[@]}"
