package recoverymodel

import (
	"errors"
	"slices"
	"strings"
	"time"

	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/internal/protocol"
)

const (
	startedEmpty code = "S1: recoverIfExists initializes although the store has objects, or does not although it has none"
	secondWriter code = "S2: recoverIfExists takes the place of a Cluster that is archiving"
)

// longestWait is how long a successor may wait after the last write of a lost Cluster.
const longestWait = 6*time.Minute + time.Second

// successorRequest is that of production's manifest with recoverIfExists, applied now.
func (w *world) successorRequest() protocol.Recovery {
	return protocol.Recovery{
		Cluster: clusterName, Target: protocol.Target{Kind: protocol.TargetLatest}, Snapshots: w.snapshotNames(),
		Successor: &protocol.Successor{Namespace: w.production.info.Namespace, CreatedAt: time.Now()},
	}
}

// succeed does what package provision does around a recovery, during which meanwhile runs. It returns the chosen archive.
func (w *world) succeed(q protocol.Recovery, meanwhile func()) (string, error) {
	r, plan, err := repository.ResolveIn(w.ctx, w.bucket, w.codec(w.key), q, w.software(w.production.primary.release))
	if keys := w.bucket.Keys(); errors.Is(err, repository.ErrNoArchive) != (len(keys) == 0) {
		w.violate(startedEmpty, "%d objects, and the result %v", len(keys), err)
	}
	if err == nil {
		meanwhile()
		err = r.ConfirmSuccessor(w.ctx, q, plan)
	}
	w.logf("  recoverIfExists chooses %q (error: %v)", plan.Last().ArchiveID, err)
	return plan.Last().ArchiveID, err
}

// applyDuplicate applies production's manifest to another Kubernetes cluster, while production is idle.
func applyDuplicate(w *world, c *cluster) {
	if !w.observe().complete {
		return
	}
	q, pause := w.successorRequest(), pick(w, 0, 20*time.Second, 2*time.Minute, longestWait)
	for range 2 {
		if id, err := w.succeed(q, func() { time.Sleep(pause); c.settle() }); err == nil {
			w.violate(secondWriter, "it has recovered archive %s", id)
		}
	}
}

// applyAfterDisaster loses production and applies its manifest again. After a refusal, production comes back.
func applyAfterDisaster(w *world, c *cluster) {
	var s status
	if w.chance(70) {
		s = w.observe()
	}
	pause := longestWait
	if s.complete && w.chance(50) {
		w.logf("production shuts down")
		c.manager.final, pause = true, 0
		c.manager.round()
	}
	w.logf("production is lost, and its manifest is applied again")
	q := query{w.successorRequest(), w.latestQuery(s).right, s.complete && !w.rehearsed && (!w.damaged || c.info.Parent == "")}
	id, err := w.succeed(q.request, func() { time.Sleep(pause) })
	if err != nil && q.promised {
		w.violate(brokenPromise, "%v", err)
	}
	var data *state
	// Nothing shows that a Cluster without any object has existed.
	if err == nil && slices.ContainsFunc(w.bucket.Keys(), func(key string) bool { return strings.Contains(key, "/"+c.info.ID+"/") }) {
		data = w.expect(q)
	}
	if data == nil {
		restart(w, c)
		return
	}
	w.replaceProduction(id, data)
}

// replaceProduction starts the Cluster that recoverIfExists has recovered from an archive.
func (w *world) replaceProduction(id string, data *state) {
	c := w.production
	_, plan, _ := repository.ResolveIn(w.ctx, w.bucket, w.codec(w.key), w.successorRequest(), w.software(c.primary.release))
	w.production = w.newCluster(clusterSpec{
		parentBackup: plan.Base.ID,
		namespace:    c.info.Namespace, parent: id, production: true, archiving: true, instances: len(c.servers), data: data, release: c.primary.release,
	})
	w.production.recoversIfExists = true
}
