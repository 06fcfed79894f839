package rewind

import (
	"context"
	"maps"
	"os"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

// primary is a Rewinder on a volume whose server has logged own:1-12, and is the primary of generation 1.
type primary struct {
	*Rewinder

	t       *testing.T
	cluster *api.Cluster
}

func newPrimary(t *testing.T) *primary {
	t.Helper()
	p := &primary{t: t, cluster: &api.Cluster{Status: api.ClusterStatus{
		InstanceNames: []string{"c-1", "c-2"}, CurrentPrimary: "c-1", CurrentPrimaryGeneration: 1,
		Promotions: []api.Promotion{{Generation: 1, Instance: "c-1"}},
	}}}
	p.cluster.Spec.FailoverPolicy = &api.FailoverPolicy{Rewind: new(true)}
	p.cluster.Spec.MinSyncReplicas, p.cluster.Spec.MySQL.SemiSync = 1, &api.SemiSyncConfiguration{Enabled: new(true)}
	p.Rewinder = New(Options{
		Instance: "c-1", Volume: newVolume(t, t.TempDir(), crashed...), StateDir: t.TempDir(), Cluster: func() *api.Cluster { return p.cluster },
	})
	return p
}

// observe reads a writable server. during runs in the middle of the read.
func (p *primary) observe(semiSync bool, during ...func()) {
	p.t.Helper()
	_, err := p.Observe(p.t.Context(), func(context.Context) (*protocol.MySQL, error) {
		for _, do := range during {
			do()
		}
		return &protocol.MySQL{Executed: upTo(p.t, 9), SemiSync: protocol.SemiSync{
			SourceEnabled: semiSync, SourceActive: semiSync, TimeoutMillis: api.LongestSemiSyncTimeout,
		}}, nil
	})
	check(p.t, err)
}

// removeTimeout reads a server whose timeout is removed while a commit waits, and that goes on waiting.
func (p *primary) removeTimeout() {
	p.t.Helper()
	const none = api.LongestSemiSyncTimeout
	for _, millis := range []int64{1000, none, none, none} {
		_, err := p.Observe(p.t.Context(), func(context.Context) (*protocol.MySQL, error) {
			return &protocol.MySQL{Executed: upTo(p.t, 9), SemiSync: protocol.SemiSync{
				SourceEnabled: true, SourceActive: true, TimeoutMillis: millis, Waiting: 1,
			}}, nil
		})
		check(p.t, err)
	}
}

func (p *primary) enforce() {
	p.t.Helper()
	p.observe(true)
	p.observe(true)
}

// restart prepares a start as a new manager does.
func (p *primary) restart(ctx context.Context) error {
	p.t.Helper()
	p.Rewinder = New(p.o)
	crash, err := p.Inspect()
	check(p.t, err)
	crash.Live = true
	return p.BeforeStart(ctx, crash.WithCluster(p.cluster))
}

func (p *primary) replace() {
	s := &p.cluster.Status
	s.CurrentPrimary, s.CurrentPrimaryGeneration, s.PromotionGTIDExecuted = "c-2", 2, upTo(p.t, 10).String()
	s.Promotions = append(s.Promotions, api.Promotion{Generation: 2, Instance: "c-2", Lossless: true})
}

func TestOnlyAPrimaryWhoseCommitsWaitedIsRewound(t *testing.T) {
	for name, c := range map[string]struct {
		history func(p *primary)
		rewound bool
	}{
		"it waited":                        {func(p *primary) { p.enforce() }, true},
		"it was never read":                {func(*primary) {}, false},
		"semi-sync was off":                {func(p *primary) { p.enforce(); p.observe(false) }, false},
		"semi-sync came back":              {func(p *primary) { p.enforce(); p.observe(false); p.enforce() }, true},
		"reads overlap":                    {func(p *primary) { p.enforce(); p.observe(true, p.enforce) }, true},
		"a stale read is last":             {func(p *primary) { p.observe(true, func() { p.observe(false) }); p.observe(true) }, false},
		"a commit keeps a removed timeout": {(*primary).removeTimeout, false},
		"that commit has finished":         {func(p *primary) { p.removeTimeout(); p.enforce(); p.enforce() }, true},
		"a crash while semi-sync is turned off": {func(p *primary) {
			p.enforce()
			check(p.t, p.Unenforce(func() error { p.enforce(); return nil }))
		}, false},
		"crash recovery has begun": {func(p *primary) {
			p.enforce()
			p.cluster.Status.Phase = api.PhaseBlocked
			check(p.t, p.restart(p.t.Context()))
		}, false},
		"a start was abandoned": {func(p *primary) {
			p.enforce()
			p.cluster.Status.Phase = api.PhaseBlocked
			ctx, cancel := context.WithCancel(p.t.Context())
			cancel()
			if p.restart(ctx) == nil {
				p.t.Error("the start goes on")
			}
		}, true},
		"the record is damaged": {func(p *primary) { p.enforce(); write(p.t, p.acks.path, []byte("{")) }, false},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPrimary(t)
			before := files(t, p.o.Volume)
			c.history(p)
			p.replace()
			for range 2 { // The second manager finds the rewind on the volume.
				check(t, p.restart(t.Context()))
				if changed := !maps.Equal(files(t, p.o.Volume), before); changed != c.rewound || (p.Last() != nil) != c.rewound {
					t.Errorf("the files have changed: %t; the report has %+v", changed, p.Last())
				}
				if _, err := os.Stat(p.acks.path); err == nil {
					t.Error("the record outlasts the start")
				}
			}
		})
	}
}

func TestAServerStartsAfterARefusal(t *testing.T) {
	p := newPrimary(t)
	p.o.Volume = newVolume(t, t.TempDir(), head, dml(other, 1))
	p.enforce()
	p.replace()
	if err := p.restart(t.Context()); err != nil || p.Last() != nil {
		t.Errorf("got %v and %+v", err, p.Last())
	}
}
