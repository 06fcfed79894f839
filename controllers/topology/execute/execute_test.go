package execute

import (
	"errors"
	"slices"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
)

// server answers the requests of one Run and records them.
type server struct {
	// change turns the Cluster that was read into the live one.
	change    func(*api.Cluster)
	unwritten bool
	// errs are by request: "get", "commit", or an action's Why.
	errs     map[string]error
	requests []string
}

func (s *server) run(t *testing.T, d plan.Decision) Result {
	t.Helper()
	read, live := &api.Cluster{}, &api.Cluster{}
	if s.change != nil {
		s.change(live)
	}
	var results []Result
	Run(Requests{
		Get: func(then func(*api.Cluster, error)) {
			s.requests = append(s.requests, "get")
			then(live, s.errs["get"])
		},
		Commit: func(then func(bool, error)) {
			s.requests = append(s.requests, "commit")
			then(!s.unwritten && s.errs["commit"] == nil, s.errs["commit"])
		},
		Do: func(actions []plan.Action, then func([]error)) {
			var names []string
			var errs []error
			for _, a := range actions {
				names, errs = append(names, a.Why), append(errs, s.errs[a.Why])
			}
			s.requests = append(s.requests, strings.Join(names, "+"))
			then(errs)
		},
	}, read, &d, func(r Result) { results = append(results, r) })
	if len(results) != 1 {
		t.Fatalf("the pass ended %d times", len(results))
	}
	return results[0]
}

func action(name string, kind plan.ActionKind, instance, role string) plan.Action {
	return plan.Action{Why: name, Kind: kind, Instance: instance, Role: role, Done: &plan.Event{Reason: name}}
}

func TestOrderOfRequests(t *testing.T) {
	var (
		free    = action("free", plan.FreeLease, "c1-1", "")
		label1  = action("label1", plan.LabelPod, "c1-1", "")
		label3  = action("label3", plan.LabelPod, "c1-3", api.RoleReplica)
		primary = action("primary", plan.LabelPod, "c1-2", api.RolePrimary)
		delete1 = action("delete1", plan.DeletePod, "c1-1", "")
		record  = action("record", plan.RecordFailover, "", "")
		discard = action("discard", plan.DeleteVolume, "c1-3", "")
		unbound = action("unbound", plan.DeleteUnbound, "c1-3", "")

		plain     = plan.Decision{Actions: []plan.Action{label1, label3, primary, delete1, record}}
		early     = plan.Decision{First: []plan.Action{free}, Actions: []plan.Action{delete1, record}}
		earlyOnly = plan.Decision{First: []plan.Action{free}, FirstOnly: true}

		timeout    = errors.New("timeout")
		conflict   = apierrors.NewConflict(schema.GroupResource{}, "c1", errors.New("changed"))
		newVersion = func(c *api.Cluster) { c.ResourceVersion = "2" }
		newSpec    = func(c *api.Cluster) { c.Generation++ }
	)
	type outcome struct {
		firstOnly, complete, stale, failed bool
		failures                           int
	}
	fails := func(request string, err error) server { return server{errs: map[string]error{request: err}} }
	for _, c := range []struct {
		name             string
		decision         plan.Decision
		server           server
		requests, events string
		want             outcome
	}{
		{"the commit precedes the actions", plain, server{}, "commit label1+label3 primary delete1 record", "label1 label3 primary delete1 record status", outcome{complete: true}},
		{"an idle pass makes no read", plan.Decision{}, server{unwritten: true}, "commit", "status", outcome{complete: true}},
		{"an unchanged status is confirmed", early, server{unwritten: true}, "get free commit get delete1 record", "free delete1 record status", outcome{complete: true}},
		{"a new version allows only early actions", early, server{unwritten: true, change: newVersion}, "get free commit get", "free", outcome{stale: true, failed: true}},
		{"a new spec allows nothing", early, server{change: newSpec}, "get", "", outcome{stale: true, failed: true}},
		{"a failed read skips only early actions", early, fails("get", timeout), "get commit delete1 record", "delete1 record status", outcome{complete: true, failed: true}},
		{"a failed early action postpones its instance", early, fails("free", timeout), "get free commit record", "record status", outcome{complete: true, failures: 1}},
		{"FirstOnly skips the commit", earlyOnly, server{}, "get free", "", outcome{firstOnly: true}},
		{"FirstOnly commits after a failure", earlyOnly, fails("free", timeout), "get free commit", "status", outcome{complete: true, failures: 1}},
		{"a conflicting commit allows nothing", plain, fails("commit", conflict), "commit", "", outcome{stale: true, failed: true}},
		{"a failed commit still records the failover", plain, fails("commit", timeout), "commit get record", "", outcome{failed: true}},
		{"a failed label postpones the primary's", plain, fails("label3", timeout), "commit label1+label3 delete1 record", "label1 delete1 record status", outcome{complete: true, failures: 1}},
		{"a conflicting action ends the pass", plain, fails("primary", conflict), "commit label1+label3 primary", "label1 label3 status", outcome{stale: true, failed: true}},
		{"cancellation ends the pass", plain, fails("label1", ErrCancelled), "commit label1+label3", "status", outcome{failed: true}},
		{"a repeated action emits no event", early, fails("delete1", ErrAlreadyDone), "get free commit delete1 record", "free record status", outcome{complete: true}},
		{"an unlisted PVC is not deleted", plan.Decision{Actions: []plan.Action{discard}}, server{}, "", "", outcome{failed: true}},
		{"no PVC is deleted early", plan.Decision{First: []plan.Action{unbound}}, server{}, "", "", outcome{failed: true}},
	} {
		t.Run(c.name, func(t *testing.T) {
			c.decision.Events = []plan.Event{{Reason: "status"}}
			r := c.server.run(t, c.decision)
			if !slices.Equal(c.server.requests, strings.Fields(c.requests)) {
				t.Errorf("requests %q, want %q", c.server.requests, c.requests)
			}
			var events []string
			for _, e := range r.Events {
				events = append(events, e.Reason)
			}
			if !slices.Equal(events, strings.Fields(c.events)) {
				t.Errorf("events %q, want %q", events, c.events)
			}
			if got := (outcome{r.FirstOnly, r.Complete, Stale(r.Err), r.Err != nil, len(r.Failures)}); got != c.want {
				t.Errorf("%+v (%v), want %+v", got, r.Err, c.want)
			}
		})
	}
}
