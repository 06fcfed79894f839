// Package hangup reports that a socket's peer has closed it, without reading from it. A session's one goroutine waits
// for either its client or its server, and learns of the other's end this way.
package hangup
