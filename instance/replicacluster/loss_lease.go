package replicacluster

import (
	"context"
	"encoding/json"
	"fmt"
)

// AnnotationSourceLoss on the primary Lease records that the source has lost its own transactions. The next primary gets
// it with the lease, before it can start the source channel.
const AnnotationSourceLoss = "mysql.cnmsql.co/source-loss"

// Lease is the primary Lease; see holder.Holder.
type Lease interface {
	Recorded(annotation string) string
	Record(ctx context.Context, annotation, text string) error
	// ClusterUID identifies the Cluster. A restored Lease can have the annotations of an earlier one.
	ClusterUID() string
}

// sharedLoss is the value of AnnotationSourceLoss.
type sharedLoss struct {
	loss
	Cluster string `json:"clusterUID"`
}

// inherit takes over the loss on the Lease, if it is for this Cluster and scope.
func (w *lossWatch) inherit(lease Lease) error {
	if lease == nil {
		return nil
	}
	text := lease.Recorded(AnnotationSourceLoss)
	if text == "" {
		return nil
	}
	var shared sharedLoss
	if err := json.Unmarshal([]byte(text), &shared); err != nil {
		return fmt.Errorf("the annotation %s of the primary Lease: %w", AnnotationSourceLoss, err)
	}
	if shared.Cluster == lease.ClusterUID() && shared.lossScope == w.scope {
		w.known, w.unsaved = &shared.loss, true
	}
	return nil
}

// share writes the known loss to the Lease, unless it is there.
func (w *lossWatch) share(ctx context.Context, lease Lease) error {
	if lease == nil {
		return nil
	}
	text, err := json.Marshal(sharedLoss{*w.known, lease.ClusterUID()})
	if err != nil || lease.Recorded(AnnotationSourceLoss) == string(text) {
		return err
	}
	return lease.Record(ctx, AnnotationSourceLoss, string(text))
}
