// Package local restores a backup from a store into a directory, for the plugin. It needs neither Kubernetes nor a
// server, and builds on every platform of the plugin.
//
// Invariants:
//
//   - The store is only read, and nothing is written outside the directory.
//   - A directory that is not empty is refused, and a restore that fails leaves it empty.
//   - README.txt is written last. A directory without it is incomplete.
package local
