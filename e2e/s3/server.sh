#!/bin/bash
# server.sh [minio|versitygw] prints the path of an S3 server for tests, and installs it the first time. The default is
# MinIO from conda-forge if micromamba is on the PATH, else versitygw, compiled from its Go module. CNMSQL_S3_SERVER
# overrides the default. The file's name tells which server it is.
set -euo pipefail

MINIO=2025.01.20.14.49.07
VERSITYGW=v1.8.0

fail() { echo "server.sh: $1" >&2; exit 1; }

cache=${CNMSQL_CACHE:-${HOME:-/root}/.cache/cnmsql}/s3
default=versitygw
if [ -x "$cache/minio-$MINIO/minio" ] || command -v micromamba >/dev/null; then default=minio; fi
name=${1:-${CNMSQL_S3_SERVER:-$default}}
case $name in
minio) dir=$cache/minio-$MINIO ;;
versitygw) dir=$cache/versitygw-$VERSITYGW ;;
*) fail "unknown server \"$name\": use minio or versitygw" ;;
esac

if [ ! -x "$dir/$name" ]; then
  mkdir -p "$dir"
  work=$(mktemp -d "$cache/work.XXXXXX")
  trap 'rm -rf "$work"' EXIT
  if [ "$name" = minio ]; then
    command -v micromamba >/dev/null || fail "install micromamba, which fetches MinIO"
    "$(dirname "$0")/../lab/packages/conda.sh" "$work/env" "minio-server=$MINIO" >&2
    cp -L "$work/env/bin/minio" "$work/minio"
  else
    echo "compiling versitygw, which takes a few minutes; with micromamba on the PATH, MinIO is installed in seconds instead" >&2
    (cd "$work" && CGO_ENABLED=0 GOBIN=$work go install -trimpath "github.com/versity/versitygw/cmd/versitygw@$VERSITYGW" >&2)
  fi
  mv -f "$work/$name" "$dir/$name"
fi
echo "$dir/$name"
