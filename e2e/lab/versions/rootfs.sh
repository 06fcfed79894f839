#!/bin/bash
# rootfs.sh VERSION prints a folder that has this version of MySQL where the tests of instance/ look for a server, and makes it the
# first time. Debian has one version only; these are conda-forge's builds, fetched by micromamba.
set -euo pipefail

PROGRAMS="mysql mysqldump mysqlbinlog mysqladmin"
PLUGINS="semisync_source semisync_replica mysql_clone auth_socket
  component_log_sink_json component_validate_password component_keyring_file component_reference_cache"

fail() { echo "rootfs.sh: $1" >&2; exit 1; }

# arrange FROM TO copies a server to where Debian has it, with all libraries that it loads.
arrange() {
  local from=$1 to=$2 lib=$2/usr/lib/x86_64-linux-gnu f
  mkdir -p "$to"/usr/{sbin,bin,lib64,lib/mysql/plugin,share/mysql} "$lib"
  take() {
    cp -L "$1" "$2"
    ldd "$1" | grep -o '/[^ ]* (' | tr -d ' (' | xargs cp -Lu -t "$lib"
  }
  take "$from/bin/mysqld" "$to/usr/sbin"
  for f in $PROGRAMS; do take "$from/bin/$f" "$to/usr/bin"; done
  for f in $PLUGINS; do take "$from/lib/plugin/$f.so" "$to/usr/lib/mysql/plugin"; done
  cp -rL "$from"/share/mysql/{english,charsets,dictionary.txt} "$to/usr/share/mysql"
  cp "$lib/ld-linux-x86-64.so.2" "$to/usr/lib64"
}

version=${1:-}
[[ $version =~ ^[0-9]+\.[0-9]+\.[0-9]+$ ]] || fail "\"$version\" is no version such as 8.4.2"
cache=${CNMSQL_CACHE:-$HOME/.cache/cnmsql}/versions
root=$cache/$version-$(sha256sum <"$0" | cut -c1-8)
if [ ! -d "$root" ]; then
  command -v micromamba >/dev/null || fail "install micromamba, which fetches MySQL $version"
  mkdir -p "$cache"
  work=$(mktemp -d "$cache/unpacked.XXXXXX")
  trap 'rm -rf "$work"' EXIT
  micromamba create --quiet --yes --prefix "$work/packages" --override-channels --channel conda-forge "mysql-server=$version" "mysql-client=$version" >&2
  arrange "$work/packages" "$work/root"
  mv -T "$work/root" "$root"
fi
echo "$root"
