// Package session opens the connections of a dump. Their variables make them independent of the server's defaults, so
// they never return to their pool.
package session
