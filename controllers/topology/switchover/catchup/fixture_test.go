package catchup_test

import (
	"fmt"
	"slices"
	"strconv"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// commitRate is the load on the primary, in transactions per second.
const commitRate = 500

func uuid(n int) string { return fmt.Sprintf("aaaaaaaa-0000-4000-8000-%012d", n) }

// cluster is three instances under load. c1-1 is the primary, and the replicas receive everything at once.
type cluster struct {
	snapshot.Snapshot
	t *testing.T
	// executed counts each instance's transactions, and rate is how many per second it can add.
	executed, rate [3]int64
	// events are the reasons of all events so far, and writes counts the changes of status.catchUp.
	events []string
	writes int
}

// loaded returns a Cluster that has been under load for 10 s since its GTID sets were recorded.
func loaded(t *testing.T) *cluster {
	t.Helper()
	return loadedWith(t, api.FlavorMySQL)
}

func loadedWith(t *testing.T, flavor api.Flavor) *cluster {
	t.Helper()
	id := uuid
	if flavor == api.FlavorMariaDB {
		id = strconv.Itoa
	}
	now := time.Date(2030, 1, 2, 3, 4, 5, 0, time.UTC)
	spec := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "c1", UID: "uid"}}
	spec.Spec.Instances, spec.Spec.Flavor = 3, flavor
	spec.Default()
	spec.Status = api.ClusterStatus{
		CurrentPrimary: "c1-1", TargetPrimary: "c1-1", CurrentPrimaryGeneration: 1, CurrentPrimaryServerUUID: id(1),
		EstablishedAt: new(metav1.NewTime(now)), InstanceNames: []string{"c1-1", "c1-2", "c1-3"}, LatestGeneratedNode: 3,
	}
	c := &cluster{t: t, executed: [3]int64{1000, 1000, 1000}, rate: [3]int64{commitRate, 2 * commitRate, 2 * commitRate}}
	c.Snapshot = snapshot.Snapshot{Now: now, Cluster: spec, Lease: snapshot.Lease{Known: true, Holder: "c1-1/pod-c1-1"}}
	for n, name := range spec.Status.InstanceNames {
		i := snapshot.Instance{
			Name: name, Ordinal: int32(n + 1), CertificateReady: true, Asked: true, Volumes: []snapshot.Volume{{Name: name, Ours: true}},
			Pod: &snapshot.Pod{UID: "pod-" + name, Ready: true, Running: true, Role: api.RolePrimary, Routable: true, RoleGeneration: 1},
			Report: &protocol.Report{
				Instance: name, Server: protocol.Server{State: protocol.ServerRunning}, Role: protocol.Role{Generation: 1}, Preflight: &protocol.Preflight{},
				MySQL: &protocol.MySQL{ServerUUID: id(n + 1), ReadOnly: n > 0, SuperReadOnly: n > 0},
			},
		}
		if n > 0 {
			i.Pod.Role = api.RoleReplica
			i.Report.MySQL.Replication = &protocol.Replication{
				SourceHost: spec.InstanceHost("c1-1"), SourceUUID: id(1), IORunning: true, Connected: true, SQLRunning: true,
			}
		}
		c.Instances = append(c.Instances, i)
	}
	c.advance(0)
	c.decide()
	c.advance(10 * time.Second)
	return c
}

func (c *cluster) upTo(n int64) gtid.Set {
	s, err := gtid.Parse(fmt.Sprintf("%s:1-%d", uuid(1), n))
	if c.Cluster.Spec.Flavor == api.FlavorMariaDB {
		s, err = gtid.ParseMariaDB(fmt.Sprintf("0-1-%d", n))
	}
	if err != nil {
		c.t.Fatal(err)
	}
	return s
}

func (c *cluster) server(n int) *protocol.MySQL { return c.Instances[n-1].Report.MySQL }

// advance lets time pass, and renews the reports.
func (c *cluster) advance(d time.Duration) {
	c.Now = c.Now.Add(d)
	for n := range c.Instances {
		if c.executed[n] += c.rate[n] * d.Milliseconds() / 1000; n > 0 {
			c.executed[n] = min(c.executed[n], c.executed[0])
		}
		if i := &c.Instances[n]; i.Running() {
			i.Report.ReadAt, i.Report.MySQL.Executed = c.Now.Add(time.Duration(n)*time.Hour), c.upTo(c.executed[n]) // clocks differ
			if r := i.Report.MySQL.Replication; r != nil {
				r.Received, r.SecondsBehind = c.upTo(c.executed[0]), new((c.executed[0]-c.executed[n])/commitRate)
			}
		}
	}
}

// lag puts replicas behind by what the primary commits in that time.
func (c *cluster) lag(by time.Duration, replicas ...int) *cluster {
	rates := c.rate
	for _, n := range replicas {
		c.rate[n-1] = 0
	}
	c.advance(by)
	c.rate = rates
	return c
}

func (c *cluster) request(name string) *cluster {
	c.Cluster.Status.TargetPrimary = name
	return c
}

// killPrimary stops c1-1, whose manager releases the lease.
func (c *cluster) killPrimary() {
	c.Instances[0].Report.Server.State, c.Instances[0].Report.MySQL = protocol.ServerDown, nil
	c.Lease.Holder, c.Fresh, c.rate[0] = "", true, 0
}

// decide runs a pass and stores its status.
func (c *cluster) decide() plan.Decision {
	c.NewAttempt += "+"
	s := c.Snapshot
	s.Instances = slices.Clone(s.Instances)
	s.Resolve(protocol.TimelineOf(&s.Cluster.Status))
	d := decide.Run(s)
	if d.Refresh {
		s.Fresh = true
		d = decide.Run(s)
	}
	if was, is := c.Cluster.Status.CatchUp, d.Status.CatchUp; is != nil && (was == nil || !is.UpdatedAt.Equal(&was.UpdatedAt)) {
		c.writes++
	}
	c.Cluster.Status = d.Status
	if t := d.Status.PrimaryTransition; t != nil {
		for _, i := range c.Instances {
			if i.Report != nil {
				i.Report.Role.Attempt = t.Attempt
			}
		}
	}
	for _, e := range d.Events {
		c.events = append(c.events, e.Reason)
	}
	return d
}

// wait runs the passes that the rules schedule, until a transition starts, a wait is aborted or the time is over. Until
// then nothing may touch the primary. It returns the last decision and the time that has passed.
func (c *cluster) wait(limit time.Duration) (plan.Decision, time.Duration) {
	c.t.Helper()
	for began := c.Now; ; {
		d := c.decide()
		if d.Status.PrimaryTransition != nil {
			return d, c.Now.Sub(began)
		}
		if len(d.First)+len(d.Actions) > 0 {
			c.t.Fatalf("%s acts during the wait: %v %v", d.Code, d.First, d.Actions)
		}
		if c.Now.Sub(began) >= limit || slices.ContainsFunc(d.Events, func(e plan.Event) bool { return e.Reason == api.EventSwitchoverAborted }) {
			return d, c.Now.Sub(began)
		}
		c.advance(d.Recheck)
	}
}
