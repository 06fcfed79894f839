package proxies

import (
	"net/netip"
	"testing"
)

// Package watch tests both ends of the stream together.
func TestSocketsAreLimitedInTotal(t *testing.T) {
	h, from := NewHub(HubOptions{}), netip.MustParseAddr("2001:db8::")
	for n := range maxSockets + 1 {
		if from = from.Next(); h.admit(from) != (n < maxSockets) {
			t.Fatalf("wrong verdict after %d sockets", n)
		}
	}
	if h.release(from.Prev()); !h.admit(from) {
		t.Error("a released socket still counts")
	}
}
