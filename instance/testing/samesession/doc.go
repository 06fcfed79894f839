// Package samesession tests that a session through the proxy either behaves as a direct one does, or is closed. Its
// tests have their own protocol client, because drivers hide cursors, long data and status flags, and because the check
// must share no code with the proxy. See "The same session through the proxy" in docs/internals/testing.md.
package samesession
