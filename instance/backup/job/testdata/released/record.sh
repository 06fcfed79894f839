#!/bin/bash
# record.sh COMMIT: writes COMMIT-FLAVOR.tar.gz, a backup store that the code of a released commit wrote with the server
# in CNMSQL_MYSQL_ROOT. TestAStoreOfAReleaseRestores restores every such file. Never record an existing one again.
set -euo pipefail
cd "$(dirname "$0")"
: "${CNMSQL_MYSQL_ROOT:?set it to the output of e2e/lab/lab mysql-root or mariadb-root}"
flavor=mysql
if [ -e "$CNMSQL_MYSQL_ROOT/usr/sbin/mariadbd" ]; then flavor=mariadb; fi
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
../../../../../internal/released/extract.sh "$1" "$work/source"
cp record_test.go "$work/source/instance/backup/job"
(cd "$work/source" && go test -trimpath -count=1 -vet=off ./instance/backup/job -run '^TestRecordStore$' -record "$work/out")
tar -C "$work/out" --sort=name --owner=0 --group=0 -c ledger.json store | gzip -9n >"${1:0:8}-$flavor.tar.gz"
