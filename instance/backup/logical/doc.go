// Package logical stores the scripts of package dump as a backup, and loads them into a server of any series or flavor.
//
// Invariants:
//
//   - The manifest is written last. The parts of a script, decoded and joined, are plain SQL.
//   - A load yields tables with the source's checksums, or an error.
//   - Memory depends on the largest row and on the number of definitions, not on the size of the data.
//
// The plugin imports this package, so it starts no server.
package logical
