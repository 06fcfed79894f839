// Package errant keeps a diverged replica's errant transactions before the operator re-clones it automatically. The
// replica exports them from its binary logs, and the primary saves them on its own volume, as one binary log file that
// mysqlbinlog reads.
//
// Invariants:
//
//   - A saved file holds only whole transactions, with verified checksums, and is on disk before it is reported.
//   - At most MaxFiles files of MaxSize are kept. None takes more than a tenth of the volume's free space.
//   - The files are outside the server's directories, so no server ever reads them.
package errant
