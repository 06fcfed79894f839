// Package dump copies a live MySQL or MariaDB server into an empty one over SQL, and computes table checksums. It needs
// only privileges that hosted services grant, and never writes to the source.
package dump
