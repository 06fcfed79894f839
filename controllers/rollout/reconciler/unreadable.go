package reconciler

import (
	"context"
	"encoding/json"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/rollout"
	"cnmsql.co/operator/internal/protocol"
)

// annotationUnreadable on a Cluster holds rollout.Input.Unreadable while a rollout is open, unless that is empty. The
// rehearsal Pod cannot keep it, because a drain or a change of the spec deletes that Pod.
const annotationUnreadable = "mysql.cnmsql.co/unreadable-tables"

// recordedUnreadable excuses no table if the annotation is missing or damaged.
func recordedUnreadable(c *api.Cluster) (tables protocol.TableCheck) {
	if json.Unmarshal([]byte(c.Annotations[annotationUnreadable]), &tables) != nil {
		return protocol.TableCheck{}
	}
	return tables
}

// keepUnreadable follows the rehearsal until an instance is upgraded, and removes the record after the rollout.
func (r *reconciler) keepUnreadable(ctx context.Context, in rollout.Input, d rollout.Decision) error {
	switch result := in.Rehearsal.Result; {
	case !in.Cluster.Status.Rollout.Open():
		return r.recordUnreadable(ctx, in.Cluster, protocol.TableCheck{})
	case d.Rehearse && result != nil && result.Error == "":
		return r.recordUnreadable(ctx, in.Cluster, in.Rehearsal.Of.Tables)
	}
	return nil
}

// recordUnreadable returns errStale if it has changed the Cluster, so that no step begins before the record is stored.
func (r *reconciler) recordUnreadable(ctx context.Context, c *api.Cluster, tables protocol.TableCheck) (err error) {
	var text []byte
	if tables.Count > 0 {
		if text, err = json.Marshal(tables); err != nil {
			return fmt.Errorf("encoding the unreadable tables: %w", err)
		}
	}
	if c.Annotations[annotationUnreadable] == string(text) {
		return nil
	}
	next := c.DeepCopy()
	if text == nil {
		delete(next.Annotations, annotationUnreadable)
	} else {
		metav1.SetMetaDataAnnotation(&next.ObjectMeta, annotationUnreadable, string(text))
	}
	if err := r.client.Patch(ctx, next, client.MergeFromWithOptions(c, client.MergeFromWithOptimisticLock{}), client.FieldOwner(Manager)); err != nil {
		return fmt.Errorf("recording the unreadable tables: %w", err)
	}
	return errStale
}
