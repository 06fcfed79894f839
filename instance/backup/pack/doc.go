// Package pack cuts a directory into parts and puts it together again.
//
// A part is a sequence of records. Each names a directory, a file with its size, or a range of a file with its data.
// A differential backup also has ranges that are taken from its base, and ends each file with its SHA-256. A list of
// page hashes consists of records too.
//
// Invariants:
//
//   - Records are in the order of a directory walk, and then of their offsets. So a backup and its base, or a directory
//     and a list of hashes, are merged in one pass.
//   - Memory depends on the number of workers, not on the size of the data.
//   - Holes are not stored, and stay holes.
//   - Unpacking writes only below its directory, whatever a part contains, and only bytes of the result.
package pack
