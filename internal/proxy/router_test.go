package proxy

import (
	"testing"
	"time"

	"cnmsql.co/operator/internal/proxy/rolestream"
)

func TestOnlyANewPodOfThePrimaryClosesItsSessions(t *testing.T) {
	for name, tc := range map[string]struct {
		pods    []string
		evicted bool
	}{
		"a new Pod":                     {[]string{"a", "b"}, true},
		"a restarted manager":           {[]string{"a", "a"}, false},
		"an upgrade to a Pod ID":        {[]string{"", "a"}, false},
		"a downgrade and an upgrade":    {[]string{"a", "", "a"}, false},
		"an upgrade and then a new Pod": {[]string{"", "a", "b"}, true},
	} {
		serving := func(pod string) rolestream.Route {
			return rolestream.Route{Phase: rolestream.RouteServing, Server: rolestream.RouteServer{Host: "c-1.ns.svc", Address: "192.0.2.1:3306"}, Pod: pod}
		}
		r, evicted := newRouter(time.Second, newMetrics()), false
		r.set(serving(tc.pods[0]))
		r.tryTake(&seat{wake: func() {}, evict: func(error) { evicted = true }})
		for _, pod := range tc.pods[1:] {
			r.set(rolestream.Route{Phase: rolestream.RouteNoPrimary})
			r.set(serving(pod))
		}
		if evicted != tc.evicted {
			t.Errorf("%s: evicted is %t", name, evicted)
		}
	}
}
