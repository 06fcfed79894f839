# shellcheck shell=bash
# Shared by build and push: checks VERSION and REGISTRY, and derives the names of the release.

fail() { echo "release: $1" >&2; exit 1; }

# A semantic version. Build metadata is excluded because an image tag cannot contain a plus sign.
number='(0|[1-9][0-9]*)'
identifier="($number|[0-9]*[A-Za-z-][0-9A-Za-z-]*)"
[[ $VERSION =~ ^v$number\.$number\.$number(-$identifier(\.$identifier)*)?$ ]] ||
  fail "VERSION \"$VERSION\" is not a release version: use the form VERSION=v0.1.0 or VERSION=v0.1.0-rc.1"

# Without a dot or a port, clients would take the host for an account on Docker Hub.
label='[a-z0-9]+([_-]+[a-z0-9]+)*'
[[ $REGISTRY =~ ^$label((\.$label)+(:[0-9]+)?|:[0-9]+)(/$label(\.$label)*)*$ ]] ||
  fail "REGISTRY \"$REGISTRY\" is not a registry: use a host and an optional path in lower case, such as REGISTRY=registry.example.com/team"

release=$DIST/$VERSION
image=$REGISTRY/cnmsql-operator:$VERSION
image_archive=cnmsql-operator-$VERSION.oci.tar
