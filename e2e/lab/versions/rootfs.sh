#!/bin/bash
# rootfs.sh VERSION prints the path of a root filesystem with that version of MySQL, laid out as Debian's, and builds it if
# it is missing. VERSION is exact (8.4.2) or a series (5.7, 8.0, 8.4). Debian has only one version, so these are
# conda-forge's builds, fetched by micromamba. 5.7 serves only as the source of a migration.
set -euo pipefail

PROGRAMS="mysql mysqldump mysqlbinlog mysqladmin"
PLUGINS="semisync_source semisync_replica mysql_clone auth_socket
  component_log_sink_json component_validate_password component_keyring_file component_reference_cache"
# Not in every version. mysql_native_password is built in before 9.0.
OPTIONAL_PLUGINS="group_replication mysql_native_password"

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
  for f in $OPTIONAL_PLUGINS; do
    [ ! -f "$from/lib/plugin/$f.so" ] || take "$from/lib/plugin/$f.so" "$to/usr/lib/mysql/plugin"
  done
  cp -rL "$from"/share/mysql/{english,charsets,dictionary.txt} "$to/usr/share/mysql"
  cp "$lib/ld-linux-x86-64.so.2" "$to/usr/lib64"
  ln -s mysql/plugin "$to/usr/lib/plugin" # the default plugin_dir of these builds
}

# system DIR adds what a container needs besides the server.
system() {
  local d
  mkdir -p "$1"/{etc,tmp,dev,proc,sys,run,data,var/lib/mysql}
  chmod 1777 "$1/tmp"
  chmod 755 "$1"
  for d in lib lib64 bin sbin; do ln -s "usr/$d" "$1/$d"; done
  printf 'root:x:0:0::/:/bin/sh\nmysql:x:999:999::/var/lib/mysql:/bin/false\n' >"$1/etc/passwd"
  printf 'root:x:0:\nmysql:x:999:\n' >"$1/etc/group"
  printf '127.0.0.1 localhost\n' >"$1/etc/hosts"
  printf 'hosts: files dns\npasswd: files\ngroup: files\n' >"$1/etc/nsswitch.conf"
}

version=${1:-}
# The newest release of each series on conda-forge.
case $version in
5.7) version=5.7.20 ;;
8.0) version=8.0.33 ;;
8.4) version=8.4.2 ;;
esac
[[ $version =~ ^[0-9]+\.[0-9]+\.[0-9]+$ ]] || fail "\"$version\" is not 5.7, 8.0, 8.4 or an exact version such as 8.4.2"
packages=("mysql-server=$version" "mysql-client=$version")
if [[ $version = 5.* ]]; then
  packages=("mysql=$version") PLUGINS="auth_socket" OPTIONAL_PLUGINS=""
fi
cache=${CNMSQL_CACHE:-$HOME/.cache/cnmsql}/versions
root=$cache/$version-$(sha256sum <"$0" | cut -c1-8)
if [ ! -d "$root" ]; then
  command -v micromamba >/dev/null || fail "install micromamba, which fetches MySQL $version"
  mkdir -p "$cache"
  work=$(mktemp -d "$cache/unpacked.XXXXXX")
  trap 'rm -rf "$work"' EXIT
  "$(dirname "$0")/../packages/conda.sh" "$work/packages" "${packages[@]}" >&2
  arrange "$work/packages" "$work/root"
  system "$work/root"
  mv -T "$work/root" "$root" || [ -d "$root" ] # another run may have finished first
fi
echo "$root"
