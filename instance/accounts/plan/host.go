package plan

import (
	"encoding/binary"
	"fmt"
	"net/netip"
	"regexp"
	"strings"

	"cnmsql.co/operator/internal/mysql/grants"
	"cnmsql.co/operator/internal/mysql/grantsql"
)

// Localhost matches the socket. It matches no TCP client unless the server resolves names.
const Localhost = "localhost"

// loopbackOwner marks a copy of an account at Localhost. The copy has the owner of the original.
const loopbackOwner = "localhost"

// addressPattern is a host with wildcards that can match an IPv4 or an IPv6 address.
var addressPattern = regexp.MustCompile(`^([0-9.%_]+|[0-9a-f:%_]+)$`)

// host returns a declared host as the server needs it.
func (s Server) host(declared string) string {
	host := grants.Host(declared)
	network, err := netip.ParsePrefix(host)
	if err != nil || !network.Addr().Is4() || network.Bits() == 0 {
		return host
	}
	// A network with bits beyond its prefix matches nothing.
	if network = network.Masked(); s.Dialect.PrefixLengths {
		return network.String()
	}
	var mask [4]byte
	binary.BigEndian.PutUint32(mask[:], ^uint32(0)<<(32-network.Bits()))
	return network.Addr().String() + "/" + netip.AddrFrom4(mask).String()
}

// unmatchable returns why no client can match a host from Server.host; empty if one can.
func (s Server) unmatchable(host string) string {
	address, err := netip.ParseAddr(host)
	switch wildcards := strings.ContainsAny(host, "%_"); {
	case strings.Contains(host, "/"):
		return unmatchableNetwork(host)
	case err == nil && !wildcards && address.Unmap().String() != host:
		return fmt.Sprintf("the server compares addresses as text: write the host as %s", address.Unmap())
	case err == nil && !wildcards, host == Localhost, wildcards && addressPattern.MatchString(host):
		return ""
	case strings.Trim(host, "0123456789.") == "" || strings.Contains(host, ":"):
		return fmt.Sprintf("the host %s is not a valid address: use an address, a network such as 10.244.0.0/16, or %%", host)
	case s.ResolvesNames:
		return ""
	}
	return fmt.Sprintf("no client matches the host %s, because the server does not resolve names: use an address, a network or %%, "+
		`or set skip_name_resolve: "OFF" in the Cluster's spec.mysql.parameters`, host)
}

func unmatchableNetwork(host string) string {
	if network, err := netip.ParsePrefix(host); err == nil && network.Addr().Is4() && network.Bits() > 0 {
		return ""
	}
	first, second, _ := strings.Cut(host, "/")
	address, _ := netip.ParseAddr(first)
	mask, _ := netip.ParseAddr(second)
	if !address.Is4() || !mask.Is4() || mask.IsUnspecified() {
		return fmt.Sprintf("no client matches the host %s: use an IPv4 network such as 10.244.0.0/16, a pattern such as fd00:%%, or %% for all", host)
	}
	masked := address.As4()
	for i, bits := range mask.As4() {
		masked[i] &= bits
	}
	if network := netip.AddrFrom4(masked); network != address {
		return fmt.Sprintf("the host %s has bits outside its netmask: write it as %s/%s", host, network, mask)
	}
	return ""
}

// Companions returns the further accounts that a declared one implies. They never replace another owner's account.
//
// An account at Localhost gets a copy at each loopback address, because a sidecar cannot use the socket. The copies are
// locked while a user has locked the original. An account whose host was rewritten is dropped under the declared
// spelling, which older managers created.
func (w Want) Companions(declaredHost string, have Have) []Want {
	if w.Removed && have.Mark.Owner != w.Owner {
		return nil
	}
	var out []Want
	if host := grants.Host(declaredHost); host != w.Name.Host {
		out = append(out, Want{Name: grantsql.Name{User: w.Name.User, Host: host}, Absent: true, Removed: w.Removed, Owner: w.Owner})
	}
	if w.Name.Host == Localhost {
		for _, host := range []string{"127.0.0.1", "::1"} {
			loopback := w
			loopback.Name.Host, loopback.Owner, loopback.Adopt, loopback.Inherit = host, loopbackOwner, false, false
			loopback.Lock, loopback.Unlock = have.Locked && !have.Mark.Incomplete, true
			if w.Keeps(have) {
				loopback.Password = ""
			}
			out = append(out, loopback)
		}
	}
	return out
}

// AtFormerHost returns the copy of an account for one of its protocol.DeclaredAccount.FormerHosts.
func (s Server) AtFormerHost(w Want, host string) Want {
	w.Name.Host, w.Adopt, w.KeepPassword = s.host(host), false, false
	return w
}

// Unusable returns why an account that matches its declaration cannot log in; empty if it can.
func (w Want) Unusable(have Have) string {
	switch {
	case w.Absent:
		return ""
	case have.Locked:
		return "the account is locked: run " + grantsql.Unlock(w.Name)
	case have.Expired:
		return "the password has expired: change it in the Secret"
	}
	return w.Unmatchable
}
