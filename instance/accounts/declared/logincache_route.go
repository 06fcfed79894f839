package declared

import (
	"net"
	"net/netip"
	"path"
	"slices"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
)

// route is a way to the local server. The server selects an account by the client's host.
type route struct{ network, address, host string }

// account is a row of mysql.user.
type account struct {
	user, host string
	// fillable: it uses the cache and allows clients without TLS, and a login uses up no hourly limit.
	fillable bool
}

// selectable returns the accounts of which the server selects one for a user on this route.
func (r route) selectable(all []account, user string) []account {
	var found []account
	for _, a := range all {
		if (a.user == user || a.user == "") && r.matches(a.host) {
			found = append(found, a)
		}
	}
	general := func(a account) bool { return a.host == api.AnyHost }
	if slices.ContainsFunc(found, func(a account) bool { return !general(a) && a.host != "" }) {
		return slices.DeleteFunc(found, general)
	}
	return found
}

// likeToGlob translates a host pattern for path.Match.
var likeToGlob = strings.NewReplacer("%", "*", "_", "?", "*", `\*`, "?", `\?`, "[", `\[`)

// matches reports whether the host part of an account covers this route.
func (r route) matches(host string) bool {
	base, mask, isNetwork := strings.Cut(host, "/")
	if !isNetwork {
		matched, _ := path.Match(likeToGlob.Replace(strings.ToLower(host)), r.host) // a malformed pattern matches nothing
		return matched || host == ""
	}
	address, err := netip.ParseAddr(r.host)
	if err != nil || !address.Is4() {
		return false
	}
	if network, err := netip.ParsePrefix(host); err == nil {
		return network == network.Masked() && network.Contains(address)
	}
	return net.IP(address.AsSlice()).Mask(net.IPMask(net.ParseIP(mask).To4())).String() == base
}
