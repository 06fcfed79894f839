package observer

import (
	"os"
	"strconv"
	"syscall"
	"testing"
	"time"
)

func TestPartitionedGoesByNodes(t *testing.T) {
	type instance struct {
		node string
		err  error
	}
	for name, tc := range map[string]struct {
		instances []instance
		want      bool
	}{
		"one node is lost":           {[]instance{{"a", nil}, {"b", nil}, {"c", errTimeout}}, false},
		"one of two nodes is lost":   {[]instance{{"a", nil}, {"b", errTimeout}, {"b", errTimeout}}, false},
		"only one node responds":     {[]instance{{"a", nil}, {"b", os.ErrDeadlineExceeded}, {"c", syscall.EHOSTUNREACH}}, true},
		"two containers have exited": {[]instance{{"a", nil}, {"b", syscall.ECONNREFUSED}, {"c", syscall.ECONNREFUSED}}, false},
		"only some Pods are silent":  {[]instance{{"a", nil}, {"b", errTimeout}, {"c", errTimeout}, {"b", nil}}, false},
	} {
		o := New(Options{})
		g := &group{observer: o, watchers: map[string]*watcher{}}
		o.groups[g.key] = g
		for n, i := range tc.instances {
			w := newWatcher(g, Target{Node: i.node})
			if g.watchers[strconv.Itoa(n)] = w; i.err != nil {
				w.arrived = time.Time{}
				w.markUnreachable(i.err)
			}
		}
		if got := o.Partitioned(); got != tc.want {
			t.Errorf("%s: %t", name, got)
		}
		o.Close()
	}
}
