// Package binlogindex lists and measures the local server's binary logs, in a time that does not grow with their number.
//
// It replaces SHOW BINARY LOGS, which opens every file while it holds a lock that a rotation, and so every commit, waits
// for. It only reads, and imports nothing else of this module.
package binlogindex
