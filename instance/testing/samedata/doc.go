// Package samedata tests that an application gets the same answers after its database was copied. Its tests build the
// cases of package generate on a real server, send each through a seed, an import and a Restore, and let package judge
// compare the results. See "The same data after a copy" in docs/internals/testing.md.
package samedata
