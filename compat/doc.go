// Package compat checks that the checkout stays compatible with the commits listed in the file releases.
//
// Its test fails when a name in testdata/released.txt disappears: a CRD field or enum value, condition type, reason,
// label, annotation, metric, flag, control API route or plugin verb. record.sh writes that list from the released
// commits. The e2e test TestOperatorUpgrade upgrades a running Cluster.
package compat
