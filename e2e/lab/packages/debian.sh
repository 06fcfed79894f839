#!/bin/bash
# debian.sh OUT SUITE PACKAGE... unpacks Debian packages, without their dependencies, into the new directory OUT.
# SUITE is a suite such as trixie, or "local" for the machine's own. Nothing is installed, so no service starts.
set -euo pipefail
out=$1 suite=$2
shift 2
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

apt=(apt-get -q -o APT::Sandbox::User=root)
if [ "$suite" != local ]; then
  mirror=$(apt-get indextargets --format '$(REPO_URI) $(LABEL) $(COMPONENT)' 'Created-By: Packages' |
    awk '$2 == "Debian" && $3 == "main" && !found++ { print $1 }')
  [ -n "$mirror" ] || { echo "debian.sh: apt has no Debian mirror; run apt-get update" >&2; exit 1; }
  mkdir -p lists/partial cache
  echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg target=Packages] $mirror $suite main" >sources.list
  apt+=(-o "Dir::Etc::SourceList=$work/sources.list" -o Dir::Etc::SourceParts=- -o "Dir::State::Lists=$work/lists" -o "Dir::Cache=$work/cache")
fi
# A mirror keeps only the newest version of a package, and the lists may be missing or older.
"${apt[@]}" download "$@" 2>/dev/null || { "${apt[@]}" update && "${apt[@]}" download "$@"; }
for p in *.deb; do dpkg-deb -x "$p" "$out"; done
