// Package hang decides whether mysqld hangs, and when to kill one that does. It is pure; the instance manager and the
// simulators supply the samples.
//
// A busy server must never count as hung, so every verdict needs both something that is overdue and the absence of
// progress. A value that could not be read counts as progress. Time in which the manager did not run is not counted.
//
// Safety does not depend on a verdict: a killed server is a crashed server.
package hang
