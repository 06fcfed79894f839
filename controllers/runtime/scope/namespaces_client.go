package scope

import (
	"context"
	"errors"
	"maps"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// recheck is how long a refusal is remembered, and how long a reconciler waits after one. It is short because a new
// namespace may take the name.
const recheck = 5 * time.Second

// NamespaceRefused reports whether err is the refusal of a create in a namespace that is terminating or already gone.
func NamespaceRefused(err error) bool {
	if apierrors.HasStatusCause(err, corev1.NamespaceTerminatingCause) {
		return true
	}
	status, ok := errors.AsType[*apierrors.StatusError](err)
	return ok && apierrors.IsNotFound(status) && status.ErrStatus.Details != nil && status.ErrStatus.Details.Kind == "namespaces"
}

// guardedClient sends no create to a namespace that has just refused one. It returns that refusal instead.
type guardedClient struct {
	client.Client
	now func() time.Time

	mu       sync.Mutex
	refusals map[string]refusal
}

type refusal struct {
	err   error
	until time.Time
}

// Create implements client.Writer.
func (c *guardedClient) Create(ctx context.Context, o client.Object, opts ...client.CreateOption) error {
	if err := c.refusal(o.GetNamespace()); err != nil {
		return err
	}
	err := c.Client.Create(ctx, o, opts...)
	if NamespaceRefused(err) {
		c.remember(o.GetNamespace(), err)
	}
	return err
}

func (c *guardedClient) refusal(namespace string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := c.now()
	maps.DeleteFunc(c.refusals, func(_ string, r refusal) bool { return !now.Before(r.until) })
	return c.refusals[namespace].err
}

func (c *guardedClient) remember(namespace string, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.refusals[namespace] = refusal{err: err, until: c.now().Add(recheck)}
}
