package cmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
)

// reason is why a switchover was not carried out.
func (p *promotion) reason(ctx context.Context, c *api.Cluster) string {
	return cmp.Or(p.told(ctx, c, api.EventSwitchoverRefused, api.EventSwitchoverAborted, api.EventFailoverStarted),
		fmt.Sprintf("status.targetPrimary changed to %s, and no event gives the reason; see kubectl describe mysql %s", c.Status.TargetPrimary, c.Name))
}

// told returns the last of these events since the request; empty if there is none. Events arrive shortly after the
// status, and the user may not be allowed to read them.
func (p *promotion) told(ctx context.Context, c *api.Cluster, ends ...string) string {
	for range 10 {
		if text := p.event(ctx, c, ends); text != "" {
			return text
		}
		select {
		case <-ctx.Done():
		case <-time.After(200 * time.Millisecond):
			continue
		}
		break
	}
	return ""
}

func (p *promotion) event(ctx context.Context, c *api.Cluster, ends []string) string {
	list := &corev1.EventList{}
	if err := p.c.List(ctx, list, client.InNamespace(c.Namespace)); err != nil {
		return ""
	}
	text, at := "", p.started.Add(-time.Second)
	for _, e := range list.Items {
		if when := eventTime(&e); e.InvolvedObject.UID == c.UID && slices.Contains(ends, e.Reason) && when.After(at) {
			text, at = e.Message, when
		}
	}
	return text
}

func eventTime(e *corev1.Event) time.Time {
	switch {
	case e.Series != nil:
		return e.Series.LastObservedTime.Time
	case !e.EventTime.IsZero():
		return e.EventTime.Time
	}
	return e.LastTimestamp.Time
}
