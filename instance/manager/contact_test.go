package manager

import (
	"errors"
	"syscall"
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/replication/liveness"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
)

func TestReplicaReportsContactWithThePrimary(t *testing.T) {
	mysqltest.Extended(t)
	inNamespaces(t)
	t.Parallel()
	c := newCluster(t, true)
	one := c.bootstrap()
	c.api.Change(func(o *api.Cluster) {
		o.Status.InstanceNames = []string{"c-1", "c-2"}
		o.Spec.FailoverPolicy = &api.FailoverPolicy{Fencing: api.FencingAcknowledgements}
	})
	two := c.start(2)
	reached := func(r protocol.Report) bool {
		return r.PrimaryContact != nil && *r.PrimaryContact == protocol.PrimaryContact{Instance: "c-1", Generation: 1}
	}
	two.await("a replica", 120*time.Second, acknowledging("c-1"))
	two.await("in contact", 30*time.Second, reached)
	if r := one.reporter.Report(); r.PrimaryContact != nil {
		t.Errorf("the primary probes itself: %+v", r.PrimaryContact)
	}

	// Contact does not show whether the sessions work, because a TCP connection is enough for it.
	o := two.replication.Async.ContactOptions()
	addresses, err := o.Resolve(t.Context(), "c-1")
	c.must(err)
	for _, endpoint := range []liveness.Endpoint{o.Manager, o.Server} {
		conn, err := endpoint.Dial(t.Context(), "c-1", addresses[0])
		c.must(err)
		session, err := endpoint.Open(t.Context(), "c-1", conn)
		c.must(err)
		c.must(errors.Join(session.Ping(t.Context()), session.Ping(t.Context()), session.Close()))
	}

	one.signals <- syscall.SIGTERM // with a second signal, it does not wait for a switchover
	one.stop()
	two.await("out of contact", 30*time.Second, func(r protocol.Report) bool { return r.PrimaryContact != nil && r.PrimaryContact.TimedOut })
	c.start(1)
	two.await("in contact again", 30*time.Second, reached)
}
