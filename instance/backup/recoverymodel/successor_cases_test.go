package recoverymodel

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/instance/testing/storetest"
	"cnmsql.co/operator/internal/protocol"
)

// another runs a further Cluster of production's name until it has a backup. parent may be nil.
func (w *world) another(namespace string, parent *cluster) *cluster {
	spec := clusterSpec{namespace: namespace, archiving: true, instances: 1, data: &state{}}
	if parent != nil {
		spec.parent, spec.data = parent.info.ID, parent.primary.state
	}
	c := w.newCluster(spec)
	c.insert()
	c.backUp(c.primary)
	c.settle()
	return c
}

func (c *cluster) loseAll(parts ...string) {
	for _, key := range c.world.bucket.Keys() {
		for _, part := range parts {
			if strings.Contains(key, "/"+c.info.ID+"/") && strings.Contains(key, part) {
				c.world.lose(key)
			}
		}
	}
}

// withArchive runs a script on both flavors, once production has an encrypted backup and a later archived commit.
func withArchive(t *testing.T, host *host, script func(w *world, c *cluster)) {
	t.Helper()
	const done code = "done"
	for seed := range uint64(2) {
		bubble(t, func() {
			v := history{seed: seed}.play(host, nil, func(w *world) {
				w.key = w.identity(0)
				c := w.newCluster(clusterSpec{namespace: "shop", production: true, archiving: true, instances: 1, data: &state{}})
				w.production, c.recoversIfExists = c, true
				begin(w, c)
				c.insert()
				c.settle()
				script(w, c)
				w.violate(done, "production is lost, and need not heal")
			})
			if v.code != done {
				t.Errorf("%s: %s", v.code, v.message)
			}
		})
	}
}

func TestASuccessorRefusesADamagedOrAmbiguousStore(t *testing.T) {
	lose := func(parts ...string) func(*world, *cluster) {
		return func(_ *world, c *cluster) { c.loseAll(parts...) }
	}
	deny := func(op storetest.Op) func(*world, *cluster) {
		return func(w *world, _ *cluster) {
			w.bucket.Before(func(_ context.Context, call storetest.Call) error {
				if call.Op == op {
					return protocol.Failf(protocol.CauseStoreAccessDenied, "denied")
				}
				return nil
			})
		}
	}
	host := newHost(t)
	for name, tc := range map[string]struct {
		want  protocol.Cause
		fault func(*world, *cluster)
	}{
		"a denied listing":      {protocol.CauseStoreAccessDenied, deny(storetest.List)},
		"denied reads":          {protocol.CauseStoreAccessDenied, deny(storetest.Get)},
		"another key":           {protocol.CauseWrongEncryptionKey, func(w *world, _ *cluster) { w.key = w.identity(1) }},
		"no key":                {protocol.CauseWrongEncryptionKey, func(w *world, _ *cluster) { w.key = "" }},
		"no manifest":           {protocol.CauseBackupNotFound, lose("manifest.json")},
		"no parts":              {protocol.CauseObjectMissing, lose(".part")},
		"no index":              {protocol.CauseObjectMissing, lose("index/")},
		"only the backup":       {protocol.CauseObjectMissing, lose("index/", "binlog/")},
		"only archive.json":     {protocol.CauseBackupNotFound, lose("index/", "binlog/", "base/")},
		"only parts":            {protocol.CauseBackupNotFound, lose(".json", "binlog/")},
		"only a renamed object": {protocol.CauseBackupNotFound, func(w *world, c *cluster) { c.loseAll(""); w.bucket.Set("c/old.copy/archive.json", nil) }},
		"no chunks":             {protocol.CauseObjectMissing, func(_ *world, c *cluster) { time.Sleep(time.Minute); c.settle(); c.loseAll("binlog/") }},
		"a child without data":  {protocol.CauseBackupNotFound, func(w *world, c *cluster) { w.another("shop", c).loseAll("index/", "binlog/", "base/") }},
		"an unidentified child": {protocol.CauseAmbiguousArchive, func(w *world, c *cluster) { w.another("shop", c).loseAll("archive.json") }},
		"an unrelated Cluster":  {protocol.CauseAmbiguousArchive, func(w *world, _ *cluster) { w.another("shop", nil) }},
		"two children":          {protocol.CauseAmbiguousArchive, func(w *world, c *cluster) { w.another("shop", c); w.another("shop", c) }},
		"a parent that went on": {protocol.CauseAmbiguousArchive, func(w *world, c *cluster) { w.another("shop", c); c.insert(); c.settle() }},
		"another namespace":     {protocol.CauseAmbiguousArchive, func(w *world, c *cluster) { w.another("staging", nil); c.loseAll("") }},
	} {
		t.Run(name, func(t *testing.T) {
			withArchive(t, host, func(w *world, c *cluster) {
				tc.fault(w, c)
				time.Sleep(longestWait)
				if _, err := w.succeed(w.successorRequest(), func() {}); protocol.CauseOf(err) != tc.want {
					t.Errorf("got %s (%v), want %s", protocol.CauseOf(err), err, tc.want)
				}
			})
		})
	}
}

func TestASuccessorsArchiveIDCanStayInTheManifest(t *testing.T) {
	withArchive(t, newHost(t), func(w *world, c *cluster) {
		expect := func(from, want string, cause protocol.Cause) {
			q := w.successorRequest()
			q.ArchiveID = from
			if id, err := w.succeed(q, func() { time.Sleep(longestWait) }); id != want || protocol.CauseOf(err) != cause {
				t.Errorf("from %s: got %q (%v), want %q (%s)", from, id, err, want, cause)
			}
		}
		expect("absent", "", protocol.CauseBackupNotFound)
		w.another("shop", nil)
		w.another("staging", c)
		c.insert() // That makes it a rehearsal.
		c.settle()
		expect(c.info.ID, c.info.ID, "")
		grandchild := w.another("shop", w.another("shop", c))
		expect(c.info.ID, grandchild.info.ID, "")
		w.another("shop", nil)
		expect(c.info.ID, "", protocol.CauseAmbiguousArchive)
	})
}

func TestASuccessorWaitsForTheWriter(t *testing.T) {
	const s, inUse = time.Second, protocol.CauseArchiveInUse
	shutDown := func(c *cluster) { c.manager.final = true; c.manager.round() }
	host := newHost(t)
	for name, tc := range map[string]struct {
		// end follows the successor's creation, and silence follows end.
		end     func(*cluster)
		silence time.Duration
		want    protocol.Cause
	}{
		"a shutdown needs no wait":                 {shutDown, 0, ""},
		"nor does one without a last reading":      {func(c *cluster) { c.manager.unread = true; shutDown(c) }, 0, ""},
		"a failover is no loss":                    {func(*cluster) {}, 80 * s, inUse},
		"a crash is waited for":                    {func(*cluster) {}, 91 * s, ""},
		"an idle writer is noticed":                {func(c *cluster) { time.Sleep(31 * s); c.settle() }, 91 * s, inUse},
		"a restart beside a duplicate is no loss":  {func(c *cluster) { time.Sleep(time.Hour); shutDown(c) }, 5 * time.Minute, inUse},
		"a duplicate goes on once the writer ends": {func(c *cluster) { time.Sleep(time.Hour); shutDown(c) }, longestWait, ""},
	} {
		t.Run(name, func(t *testing.T) {
			withArchive(t, host, func(w *world, c *cluster) {
				q := w.successorRequest()
				tc.end(c)
				time.Sleep(tc.silence)
				if _, err := w.succeed(q, func() {}); protocol.CauseOf(err) != tc.want {
					t.Errorf("got %v, want %q", err, tc.want)
				}
			})
		})
	}
}

func TestTheSlowerOfTwoSuccessorsStartsOver(t *testing.T) {
	withArchive(t, newHost(t), func(w *world, c *cluster) {
		time.Sleep(longestWait)
		if _, err := w.succeed(w.successorRequest(), func() { w.another("shop", c) }); !errors.Is(err, repository.ErrArchiveChanged) {
			t.Errorf("got %v", err)
		}
	})
}

func TestASuccessorFollowsAnAdoptionOfVolumes(t *testing.T) {
	withArchive(t, newHost(t), func(w *world, c *cluster) {
		c.info.ID, c.info.Adopted = "adopter", c.info.ID
		c.mountSecret()
		restart(w, c)
		c.settle()
		begin(w, c)
		time.Sleep(longestWait)
		w.expect(query{w.successorRequest(), []*state{w.tip()}, true})
	})
}

func TestARecoveryFollowsAnAdoptionOfVolumes(t *testing.T) {
	withArchive(t, newHost(t), func(w *world, c *cluster) {
		earlier, at := w.tip(), time.Now()
		time.Sleep(time.Minute)
		c.insert()
		c.settle()
		c.info.ID, c.info.Adopted = "adopter", c.info.ID
		c.mountSecret()
		restart(w, c)
		c.settle()
		begin(w, c)
		w.expect(query{protocol.Recovery{Cluster: clusterName, Target: protocol.Target{Kind: protocol.TargetLatest}}, []*state{w.tip()}, true})
		w.expect(query{protocol.Recovery{Cluster: clusterName, Target: protocol.Target{Kind: protocol.TargetTime, Time: at}}, []*state{earlier}, true})
	})
}

func TestALossBeforeTheFirstBackupNamesTheWayBack(t *testing.T) {
	withArchive(t, newHost(t), func(w *world, c *cluster) {
		child := w.another("shop", c)
		child.loseAll("base/")
		if _, err := w.succeed(w.successorRequest(), func() {}); err == nil || !strings.Contains(err.Error(), c.info.ID) {
			t.Errorf("got %v, want a refusal that names %s", err, c.info.ID)
		}
		explicit := w.another("shop", c)
		if id, err := w.succeed(w.successorRequest(), func() { time.Sleep(longestWait) }); id != explicit.info.ID || err != nil {
			t.Errorf("after an explicit recovery of the parent: got %q (%v)", id, err)
		}
		explicit.loseAll("")
		child.loseAll("")
		w.expect(query{w.successorRequest(), []*state{w.tip()}, true})
	})
}

func TestAnArchiveIDDoesNotHideASuccessorInAnotherNamespace(t *testing.T) {
	withArchive(t, newHost(t), func(w *world, c *cluster) {
		moved := w.another("second", c)
		time.Sleep(longestWait)
		q := w.successorRequest()
		q.ArchiveID = c.info.ID
		if id, err := w.succeed(q, func() {}); protocol.CauseOf(err) != protocol.CauseAmbiguousArchive || !strings.Contains(err.Error(), moved.info.ID) {
			t.Errorf("back in the first namespace: got %q (%v), want a refusal that names %s", id, err, moved.info.ID)
		}
		q.ArchiveID = moved.info.ID
		w.expect(query{q, []*state{moved.primary.state}, true})
	})
}

func TestWritesBeforeTheFirstBackupAreReplayedOnTheParents(t *testing.T) {
	withArchive(t, newHost(t), func(w *world, c *cluster) {
		for _, writes := range []int{2, 0, 1} {
			w.replaceProduction(c.info.ID, c.primary.state)
			c = w.production
			for range writes {
				c.insert()
			}
			c.settle()
			time.Sleep(longestWait)
			w.expect(query{w.successorRequest(), []*state{c.primary.state}, true})
			if id, err := w.succeed(w.successorRequest(), func() {}); id != c.info.ID || err != nil {
				t.Errorf("after %d writes: recovered %q (%v), want %s", writes, id, err, c.info.ID)
			}
		}
	})
}

func TestAParentsBackupNeverHidesLostObjects(t *testing.T) {
	for _, lost := range []string{"base/", "binlog/"} {
		withArchive(t, newHost(t), func(w *world, c *cluster) {
			w.replaceProduction(c.info.ID, c.primary.state)
			c = w.production
			if c.insert(); lost == "base/" {
				c.backUp(c.primary)
			}
			c.settle()
			time.Sleep(time.Minute)
			c.settle()
			c.loseAll(lost)
			if _, err := w.recover(w.successorRequest()); err == nil {
				t.Errorf("without %s the recovery succeeds, want a refusal", lost)
			}
		})
	}
}
