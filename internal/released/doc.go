// Package released checks that the checkout keeps what the last release promised. The file commit names that release.
//
// Its test fails when a name in testdata/names.txt disappears. That list has the CRD fields and enum values, condition
// types, reasons, events, labels, annotations, metrics, flags and plugin commands that the manual shows. build.sh
// compiles the release for the e2e test TestOperatorUpgrade. testdata/clusters has Clusters that releases have stored.
package released
