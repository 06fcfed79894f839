#!/bin/bash
# debian.sh [--with-dependencies] OUT SUITE PACKAGE... unpacks Debian packages into the directory OUT. SUITE is a suite
# such as trixie, from the mirror that the machine's apt uses, or "local" for the machine's own sources.
# Nothing is installed, so it needs no root, and no maintainer script or service runs.
set -euo pipefail
fetch=(download)
if [ "$1" = --with-dependencies ]; then
  fetch=(install --yes --download-only --no-install-recommends)
  shift
fi
out=$1 suite=$2
shift 2
mkdir -p "$out"
out=$(cd "$out" && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
mkdir -p lists/partial partial
touch status

fail() {
  echo "cannot download from Debian: $1. Check the network, and the Debian mirror and proxy in /etc/apt." >&2
  exit 1
}

# The machine's hooks act on its own package lists and cache, which stay untouched.
echo '#clear APT::Update;' >apt.conf
apt=(apt-get -q -c "$work/apt.conf" -o APT::Sandbox::User=root -o Acquire::Retries=1 -o Acquire::http::Timeout=30
  -o Acquire::Languages=none -o "Dir::Cache=$work" -o "Dir::Cache::Archives=$work" -o "Dir::State::status=$work/status")
# Container images save space with these, and then parse the lists again for each command.
apt+=(-o Dir::Cache::pkgcache=pkgcache.bin -o Acquire::GzipIndexes=false)

# update fetches package lists of its own.
update() {
  apt+=(-o "Dir::State::Lists=$work/lists")
  "${apt[@]}" update "$@"
}

mirror() {
  "${apt[@]}" indextargets --format '$(REPO_URI) $(LABEL) $(COMPONENT)' 'Created-By: Packages' |
    awk '$2 == "Debian" && $3 == "main" && !found++ { print $1 }'
}

# The machine's lists may be missing, or name versions that the mirror has dropped. Its other sources may fail to update.
if [ "$suite" = local ]; then
  "${apt[@]}" "${fetch[@]}" "$@" 2>/dev/null || { update || true; "${apt[@]}" "${fetch[@]}" "$@"; } || fail "$*"
else
  uri=$(mirror)
  [ -n "$uri" ] || { update || true; uri=$(mirror); }
  [ -n "$uri" ] || fail "apt reaches no Debian mirror"
  # A mirror's copy of unstable may be older than its Valid-Until. Its signature is still checked.
  echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg target=Packages check-valid-until=no] $uri $suite main" >sources.list
  apt+=(-o "Dir::Etc::SourceList=$work/sources.list" -o Dir::Etc::SourceParts=- -o APT::Default-Release=
    -o Dir::Etc::Preferences=/dev/null -o Dir::Etc::PreferencesParts=/dev/null)
  update --error-on=any || fail "the package list of $suite"
  "${apt[@]}" "${fetch[@]}" "$@" || fail "$*"
fi
for p in *.deb; do dpkg-deb -x "$p" "$out"; done
