// Package pack cuts a directory into parts and puts it together again.
//
// A part is a sequence of records. Each names a directory, a file with its size, or a range of a file with its data.
//
// Invariants:
//
//   - Parts are independent: they can be written and unpacked in any order and in parallel.
//   - Memory depends on the number of workers, not on the size of the data.
//   - Holes are not stored, and stay holes.
//   - Unpacking writes only below its directory, whatever a part contains.
package pack
