package grants

import (
	"fmt"
	"math/bits"
	"net/netip"
	"regexp"
	"strings"
)

// HostIncludes reports whether every client that matches the host narrow is known to match the host wide.
func HostIncludes(wide, narrow string) bool {
	wide, narrow = Host(wide), Host(narrow)
	if outer, inner := network(wide), network(narrow); outer.IsValid() && inner.IsValid() {
		return outer.Bits() <= inner.Bits() && outer.Contains(inner.Addr())
	}
	expression := strings.NewReplacer("%", ".*", "_", "[^%]").Replace(regexp.QuoteMeta(wide))
	matched, err := regexp.MatchString("^"+expression+"$", narrow)
	return err == nil && matched
}

// MayMatch reports whether a client may have logged in to an account with this host. client is as in the process list,
// which hides the address of a client whose name was resolved.
func MayMatch(host, client string) bool {
	if port := strings.LastIndex(client, ":"); port >= 0 {
		client = client[:port]
		if _, err := netip.ParseAddr(client); err != nil {
			return true
		}
	}
	return HostIncludes(host, client)
}

// network returns the IPv4 network of an address, a prefix, a netmask or a pattern such as 10.1.%. It is invalid for
// any other host.
func network(host string) netip.Prefix {
	address, length, _ := strings.Cut(host, "/")
	if octets, ok := strings.CutSuffix(host, ".%"); ok {
		n := strings.Count(octets, ".") + 1
		address, length = octets+strings.Repeat(".0", max(4-n, 0)), fmt.Sprint(8*n)
	} else if mask, err := netip.ParseAddr(length); err == nil {
		ones := 0
		for _, octet := range mask.AsSlice() {
			ones += bits.OnesCount8(octet)
		}
		length = fmt.Sprint(ones)
	} else if length == "" {
		length = "32"
	}
	if p, err := netip.ParsePrefix(address + "/" + length); err == nil && p.Addr().Is4() {
		return p.Masked()
	}
	return netip.Prefix{}
}
