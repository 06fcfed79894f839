#!/bin/bash
# unpack.sh OUT fills OUT with the files of percona-toolkit and its database driver, from Debian's packages. The machine's
# own perl runs the tools.
set -euo pipefail
"$(dirname "$0")/../packages/debian.sh" "$1" local percona-toolkit libdbi-perl libdbd-mysql-perl libmariadb3
