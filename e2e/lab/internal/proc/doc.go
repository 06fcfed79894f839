// Package proc starts, supervises and identifies processes.
//
// Reaper is for PID 1 of a PID namespace. It does all waiting for children, so nothing else in that process may wait
// for one; os/exec would race with it. Identity is for any process: no process is signaled by its PID alone, because
// PIDs are reused.
//
// It may import only the standard library.
package proc
