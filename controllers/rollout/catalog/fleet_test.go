package catalog

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/testing/fakeapi"
)

const oldImage, newImage, fixedImage = "mysql:8.4.1", "mysql:8.4.2", "mysql:8.4.3"

// staleCache serves the Clusters in frozen as they were.
type staleCache struct {
	client.Client
	frozen map[client.ObjectKey]*api.Cluster
}

func (s staleCache) Get(ctx context.Context, key client.ObjectKey, o client.Object, opts ...client.GetOption) error {
	if c, ok := o.(*api.Cluster); ok && s.frozen[key] != nil {
		s.frozen[key].DeepCopyInto(c)
		return nil
	}
	return s.Client.Get(ctx, key, o, opts...)
}

// bench has running Clusters that share a catalog, and a limit of two. Only events and wake-ups cause a pass.
type bench struct {
	*WithT
	t           *testing.T
	r           *reconciler
	server      *fakeapi.Server
	cache       staleCache
	catalog     *api.ClusterImageCatalog
	keys, woken []client.ObjectKey
	now         time.Time
}

func running(namespace string, n int) *api.Cluster {
	c := cluster(namespace, api.KindClusterImageCatalog)
	c.Name, c.Spec.PrimaryUpdateStrategy = fmt.Sprint("db", n), api.UpdateUnsupervised
	c.Default()
	c.Status = api.ClusterStatus{CurrentPrimary: "i", InstanceNames: []string{"i"}, ReadyInstances: 1, Catalog: &api.CatalogStatus{Image: oldImage, Series: "8.4"}}
	completes(c)
	return c
}

// newBench creates one Cluster for each letter of namespaces.
func newBench(t *testing.T, namespaces string) *bench {
	t.Helper()
	b := &bench{WithT: NewWithT(t), t: t, now: time.Date(2030, 1, 2, 12, 0, 0, 0, time.UTC)}
	b.catalog = &api.ClusterImageCatalog{ObjectMeta: metav1.ObjectMeta{Name: "images"}, Spec: *listing("8.4", oldImage)}
	objects := []client.Object{b.catalog}
	for n, namespace := range namespaces {
		c := running(string(namespace), n)
		objects, b.keys = append(objects, c), append(b.keys, client.ObjectKeyFromObject(c))
	}
	b.server = fakeapi.New(t, objects...)
	b.cache = staleCache{b.server, map[client.ObjectKey]*api.Cluster{}}
	b.r = &reconciler{
		client: b.cache, live: b.server, limit: 2, now: func() time.Time { return b.now },
		wake: func(key client.ObjectKey) { b.woken = append(b.woken, key) },
	}
	return b.run(b.keys...)
}

func (b *bench) run(keys ...client.ObjectKey) *bench {
	for _, key := range keys {
		for b.woken = append(b.woken, key); len(b.woken) > 0; b.woken = b.woken[1:] {
			b.Expect(b.r.Reconcile(b.t.Context(), ctrl.Request{NamespacedName: b.woken[0]})).Error().To(Succeed())
		}
	}
	return b
}

func (b *bench) publish(image string) *bench {
	b.catalog.Spec = *listing("8.4", image)
	b.Expect(b.server.Live.Update(b.t.Context(), b.catalog)).To(Succeed())
	return b.run(b.keys...)
}

// restart reconciles the last Cluster first.
func (b *bench) restart() *bench {
	b.r.resign()
	for _, key := range slices.Backward(b.keys) {
		b.run(key)
	}
	return b
}

func (b *bench) get(n int) *api.Cluster {
	c := &api.Cluster{}
	b.Expect(client.IgnoreNotFound(b.server.Live.Get(b.t.Context(), b.keys[n], c))).To(Succeed())
	return c
}

func (b *bench) do(change func(*api.Cluster), clusters ...int) *bench {
	for _, n := range clusters {
		c := b.get(n)
		change(c)
		status := c.Status.DeepCopy()
		b.Expect(b.server.Live.Update(b.t.Context(), c)).To(Succeed())
		c.Status = *status
		b.Expect(b.server.Live.Status().Update(b.t.Context(), c)).To(Succeed())
		b.run(b.keys[n])
	}
	return b
}

// shows takes the initial of each Cluster's state, F for a failed one without a turn, and a dot for no update.
func (b *bench) shows(want string) {
	b.t.Helper()
	got := make([]byte, len(b.keys))
	for n := range got {
		switch u := api.CatalogUpdateOf(b.get(n)); {
		case u == nil:
			got[n] = '.'
		case u.Failed != "" && heldTurn(u) == noTurn:
			got[n] = 'F'
		default:
			got[n] = u.State[0]
		}
	}
	b.Expect(string(got)).To(Equal(want))
}

func completes(c *api.Cluster) {
	c.Status.Rollout = &api.RolloutStatus{State: api.RolloutComplete, Target: c.Revision(), Stable: c.RevisionInputs()}
}

func reaches(state api.RolloutState, reason string, checked bool) func(*api.Cluster) {
	return func(c *api.Cluster) {
		r := c.Status.Rollout
		r.State, r.Reason, r.Checked, r.Target = state, reason, checked, c.Revision()
	}
}

var (
	crashes     = reaches(api.RolloutHalted, api.ReasonServerDoesNotStart, true)
	cannotPull  = reaches(api.RolloutBlocked, api.ReasonImagePull, false)
	asksForTurn = reaches(api.RolloutWaiting, api.ReasonWaitingForTurn, true)
)

func TestClustersTakeTurns(t *testing.T) {
	b := newBench(t, "aaaaa").publish(newImage)
	b.shows("RRWWW")
	b.Expect(b.get(2).WantedImage()).To(Equal(oldImage))
	b.do(completes, 1).shows("R.RWW")
	b.Expect(b.server.Live.Delete(t.Context(), b.get(0))).To(Succeed())
	b.run(b.keys[0]).shows("..RRW")
	b.server.Taken()
	b.restart().shows("..RRW")
	b.Expect(b.server.Taken()).To(BeEmpty())
	b.do(completes, 2, 3, 4).shows(".....")
	b.Expect(b.get(4).WantedImage()).To(Equal(newImage))
	b.Expect(b.r.fleet.offers).To(BeEmpty())
}

func TestAStaleCacheDoesNotExceedTheLimit(t *testing.T) {
	b := newBench(t, "aaaa")
	b.cache.frozen[b.keys[0]], b.cache.frozen[b.keys[1]] = b.get(0), b.get(1)
	b.publish(newImage).run(b.keys...).restart().shows("RRWW")
	b.do(crashes, 0, 1).restart().shows("FFSR")
}

func TestAClusterThatCannotGoOnPassesItsTurn(t *testing.T) {
	for reason, state := range map[string]api.RolloutState{
		api.ReasonWaitingForWindow: api.RolloutWaiting, api.ReasonWaitingForUser: api.RolloutWaitingForUser,
		api.ReasonRolloutPaused: api.RolloutPaused, api.ReasonPodRefused: api.RolloutBlocked, api.ReasonPodUnschedulable: api.RolloutHalted,
		api.ReasonInstancesNotReady: api.RolloutProgressing, api.ReasonNoSwitchoverTarget: api.RolloutProgressing,
	} {
		t.Run(reason, func(t *testing.T) {
			b := newBench(t, "aaaa").publish(newImage)
			b.do(reaches(state, reason, true), 0).shows("WRRW")
			b.do(asksForTurn, 0).do(completes, 1).shows("R.RW")
		})
	}
}

func TestAStuckStepLosesItsTurn(t *testing.T) {
	b := newBench(t, "aaa").publish(newImage).do(reaches(api.RolloutProgressing, api.ReasonRollingOut, true), 0)
	b.Expect(b.r.Reconcile(t.Context(), ctrl.Request{NamespacedName: b.keys[0]})).To(HaveField("RequeueAfter", turnTimeout))
	b.now = b.now.Add(turnTimeout)
	b.run(b.keys[0]).shows("WRR")
}

func TestTheLimitHoldsWhenAllWindowsOpen(t *testing.T) {
	b := newBench(t, "aaaaa").do(func(c *api.Cluster) {
		c.Spec.MaintenanceWindows = []api.MaintenanceWindow{{Start: "22:00", Duration: metav1.Duration{Duration: time.Hour}}}
	}, 2, 3, 4)
	b.publish(newImage).shows("RRCCW")
	b.do(reaches(api.RolloutWaiting, api.ReasonWaitingForWindow, true), 2, 3, 4).do(completes, 0, 1).shows("..WWW")
	b.now = b.now.Add(10 * time.Hour)
	b.do(asksForTurn, 2, 3, 4).shows("..RRW")
}

func TestABadImageStopsUntilTheCatalogIsCorrected(t *testing.T) {
	for _, fails := range []func(*api.Cluster){crashes, cannotPull} {
		b := newBench(t, "abcde").fleetWide().publish(newImage).do(fails, 0, 1)
		b.shows("FFRSS")
		b.do(reaches(api.RolloutWaiting, api.ReasonWaitingForWindow, true), 2).restart().shows("FFSSS")
		b.Expect(b.get(2).WantedImage()).To(Equal(oldImage), "an untouched Cluster gives the image back")
		b.Expect(api.CatalogUpdateOf(b.get(3)).Message).NotTo(MatchRegexp("db[01]"))
		b.publish(fixedImage).do(completes, 0, 1, 2, 3, 4).do(completes, 0, 1, 2, 3, 4).do(completes, 0, 1, 2, 3, 4).shows(".....")
		b.Expect(b.get(3).WantedImage()).To(Equal(fixedImage))
	}
}

func TestRevertingTheCatalogRollsBackOnlyWhatChanged(t *testing.T) {
	b := newBench(t, "aaa").publish(newImage).do(func(c *api.Cluster) {
		crashes(c)
		c.Status.Rollout.Instances = []string{"i"}
	}, 0)
	b.publish(oldImage).shows("W..")
	b.Expect(b.get(0).WantedImage()).To(Equal(oldImage))
	b.do(asksForTurn, 0).shows("R..")
	b.do(completes, 0).shows("...")
}

func TestOnlyASuccessfulRetryResumes(t *testing.T) {
	b := newBench(t, "aaaa").publish(newImage).do(crashes, 0, 1).do(completes, 2)
	b.do(asksForTurn, 0).shows("RF.S")
	b.do(completes, 0).shows(".F.R")

	b = newBench(t, "aaaa").publish(newImage).do(cannotPull, 0, 1).do(completes, 2)
	b.do(asksForTurn, 0).shows("RF.R")
}

func TestOneTenantDoesNotStopOthers(t *testing.T) {
	newBench(t, "aaaabbb").fleetWide().publish(newImage).do(crashes, 0, 1, 2).shows("FFFSRRW")
}

func TestOtherCausesDoNotCountAgainstTheImage(t *testing.T) {
	for name, change := range map[string]func(*api.Cluster){
		"a change of its own":  func(c *api.Cluster) { c.Spec.PriorityClassName = "high" },
		"an instance was down": func(c *api.Cluster) { c.Status.ReadyInstances = 0 },
	} {
		t.Run(name, func(t *testing.T) {
			newBench(t, "abcd").fleetWide().do(change, 0, 1).publish(newImage).do(crashes, 0, 1).shows("WWRR")
		})
	}
}

func TestNewClustersAndRequestsDoNotWait(t *testing.T) {
	b := newBench(t, "aaaaaa").publish(newImage).do(crashes, 0, 1)
	b.do(func(c *api.Cluster) { c.Status = api.ClusterStatus{} }, 3)
	b.do(func(c *api.Cluster) { c.Annotations = map[string]string{api.AnnotationRolloutNow: api.RolloutID(c)} }, 4, 5).shows("FFR.RR")
	b.Expect(b.get(3).WantedImage()).To(Equal(newImage))
	b.Expect(api.RollsOutNow(b.publish(fixedImage).get(4))).To(BeFalse())
}

func TestAClusterTakesAnImageOnlyOnceItHasAStableRevision(t *testing.T) {
	opened := func(state api.RolloutState, reason string) func(*api.Cluster) {
		return func(c *api.Cluster) {
			c.Status.Rollout = &api.RolloutStatus{State: state, Reason: reason, Target: c.Revision(), TargetInputs: c.RevisionInputs()}
		}
	}
	for name, lacksStable := range map[string]func(*api.Cluster){
		"just promoted":               func(c *api.Cluster) { c.Status.Rollout = nil },
		"changed before it was ready": opened(api.RolloutWaiting, api.ReasonWaitingForWindow),
		"no longer manual":            func(c *api.Cluster) { c.Status.Rollout.Stable = "" },
	} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t, "aaaa").do(lacksStable, 0).publish(newImage)
			b.shows("WRRW")
			b.Expect(b.get(0).ForInstance("i").Spec.ImageName).To(Equal(oldImage), "for a Pod that is evicted now")
			b.do(completes, 0).do(completes, 1, 2).shows("R..R")
			b.do(cannotPull, 0).shows("F..R")
		})
	}
	for name, getsNone := range map[string]func(*api.Cluster){
		"without a strategy": func(c *api.Cluster) { c.Spec.PrimaryUpdateStrategy, c.Status.Rollout = "", nil },
		"manual":             func(c *api.Cluster) { c.Spec.PrimaryUpdateStrategy, c.Status.Rollout.Stable = api.UpdateManual, "" },
		"halted":             opened(api.RolloutHalted, api.ReasonTrialFailed),
		"blocked":            opened(api.RolloutBlocked, api.ReasonImagePull),
	} {
		t.Run(name+" does not wait", func(t *testing.T) {
			b := newBench(t, "a").do(getsNone, 0).publish(newImage)
			b.Expect(b.get(0).WantedImage()).To(Equal(newImage))
		})
	}
}

func TestEachOfAThousandClustersIsWokenOnce(t *testing.T) {
	var woken []client.ObjectKey
	f, clusters := newFleet(2, Shared{}, func(key client.ObjectKey) { woken = append(woken, key) }), map[client.ObjectKey]*api.Cluster{}
	for n := range 1000 {
		c := running("a", n)
		track(c, resolve(c, lookup{catalog: listing("8.4", newImage)}), time.Time{})
		f.decide(update{CatalogUpdate: api.CatalogUpdateOf(c), c: c})
		clusters[client.ObjectKeyFromObject(c)] = c
	}
	for ; len(woken) > 0; woken = woken[1:] {
		if len(woken) > 2 || clusters[woken[0]] == nil {
			t.Fatalf("woken: %v", woken)
		}
		delete(clusters, woken[0])
		f.forget(woken[0])
		f.release(woken[0], noTurn)
	}
	NewWithT(t).Expect(clusters).To(BeEmpty())
}

func TestAChangeThatMayNeedNoRestartOvertakesAWaitingImage(t *testing.T) {
	waits := func(c *api.Cluster) {
		reaches(api.RolloutWaiting, api.ReasonWaitingForWindow, true)(c)
		c.Status.Rollout.TargetInputs = c.RevisionInputs()
	}
	for name, outcome := range map[string]func(*api.Cluster){"it is applied": completes, "it needs a restart": waits} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t, "a").do(func(c *api.Cluster) {
				c.Spec.MaintenanceWindows = []api.MaintenanceWindow{{Start: "22:00", Duration: metav1.Duration{Duration: time.Hour}}}
			}, 0).publish(newImage).do(waits, 0)
			after := func(change func(*api.Cluster)) string { return b.do(change, 0).restart().get(0).WantedImage() }
			b.Expect(after(func(c *api.Cluster) { c.Spec.MySQL.Parameters = map[string]string{"a": "1"} })).To(Equal(oldImage))
			b.Expect(after(reaches(api.RolloutProgressing, api.ReasonRollingOut, true))).To(Equal(oldImage))
			b.Expect(after(outcome)).To(Equal(newImage))
			b.Expect(after(waits)).To(Equal(newImage))
			b.Expect(after(func(c *api.Cluster) { c.Spec.PriorityClassName = "high" })).To(Equal(newImage), "one restart applies both")
		})
	}
}

func TestAChangeThatMayNeedNoRestartOvertakesAnImageThatFailedItsCheck(t *testing.T) {
	blocked := func(c *api.Cluster) {
		cannotPull(c)
		c.Status.Rollout.TargetInputs = c.RevisionInputs()
	}
	b := newBench(t, "aaaa").publish(newImage).do(blocked, 0, 1)
	after := func(change func(*api.Cluster)) string { return b.do(change, 0).restart().get(0).WantedImage() }
	b.Expect(after(func(c *api.Cluster) { c.Spec.MySQL.Parameters = map[string]string{"a": "1"} })).To(Equal(oldImage))
	b.Expect(after(reaches(api.RolloutProgressing, api.ReasonRollingOut, true))).To(Equal(oldImage))
	b.shows("FFRS")
	b.Expect(after(completes)).To(Equal(newImage))
	b.do(blocked, 0).shows("FFRS")
}

func TestAStoppedImageIsTakenBackFromAManualCluster(t *testing.T) {
	b := newBench(t, "aaa").do(func(c *api.Cluster) { c.Spec.PrimaryUpdateStrategy = api.UpdateManual }, 2)
	b.publish(newImage).run(b.keys[2]).shows("RRW")
	b.Expect(b.get(2).WantedImage()).To(Equal(newImage), "for its next restart")
	b.do(cannotPull, 0, 1).shows("FFS")
	b.Expect(b.get(2).WantedImage()).To(Equal(oldImage))

	b.publish(fixedImage).do(completes, 0, 1).run(b.keys[2])
	b.Expect(b.get(2).WantedImage()).To(Equal(fixedImage))
	b.do(completes, 2).Expect(api.CatalogUpdateOf(b.get(2))).To(BeNil())
}

func (b *bench) fleetWide() *bench {
	b.r.shared = Shared{Turns: true, Failures: true}
	return b.restart()
}

func TestANamespaceAffectsOnlyItselfByDefault(t *testing.T) {
	b := newBench(t, "aaaabccc").publish(newImage)
	b.shows("RRWWRRRW")
	b.do(crashes, 0, 1, 2, 4).restart().shows("FFFSFRRW")
	b.do(completes, 5).shows("FFFSF.RR")
}
