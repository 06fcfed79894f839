package sourcesecrets

import (
	"context"
	"errors"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/backup/stores"
	"cnmsql.co/operator/controllers/runtime/scope"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/replicacluster/source"
)

// reading is the result of reading a Cluster's source Secrets. It is remembered, so that changed reports cause no API
// requests.
type reading struct {
	cluster types.UID
	// inputs identifies the spec and the Secrets that were read.
	inputs string
	// access is the last valid one, for instances that start while there are problems. It is empty if there was none, or
	// if the spec names no connection.
	access   protocol.SourceAccess
	problems []protocol.SourceProblem
}

func secretNames(o client.Object) []string {
	c, ok := o.(*api.Cluster)
	if !ok {
		return nil
	}
	if c.Spec.FollowsArchive() && !c.AwaitsServerImport() {
		return stores.SecretNames(c.Spec.ReplicaSource().Store)
	}
	return source.SecretNames(c)
}

func (r *reconciler) read(ctx context.Context, c *api.Cluster) (reading, error) {
	key := client.ObjectKeyFromObject(c)
	last, _ := r.readings.Get(key)
	if last.cluster != c.UID {
		last = reading{}
	}
	next := reading{cluster: c.UID, inputs: r.inputs(ctx, c)}
	if next.inputs == last.inputs {
		return last, nil
	}
	secrets, err := source.ReadSecrets(c, func(key client.ObjectKey, s *corev1.Secret) error { return r.live.Get(ctx, key, s) })
	if err != nil {
		return reading{}, err
	}
	next.access, next.problems = source.Access(c, secrets)
	// A new label on a Secret must not restart replication.
	unchanged := next.access
	unchanged.Version = last.access.Version
	if len(next.problems) > 0 || unchanged == last.access {
		next.access = last.access
	}
	if e := c.Spec.ReplicaSource(); c.Spec.FollowsArchive() && c.Spec.WantsReplica() {
		// The archive reconciler gives the instances a store's Secrets, but has no condition for them.
		_, err := stores.Resolve(ctx, r.live, c.Namespace, "spec.externalClusters["+e.Name+"]", e.Store)
		if f, ok := errors.AsType[*protocol.Failure](err); ok {
			next.problems = []protocol.SourceProblem{{Reason: api.ReasonSourceSecretInvalid, Message: f.Message + "."}}
		} else if err != nil {
			return reading{}, err
		}
	}
	r.readings.Put(key, next)
	return next, nil
}

// inputs identifies, from caches alone, everything that a reading depends on.
func (r *reconciler) inputs(ctx context.Context, c *api.Cluster) string {
	parts := []string{fmt.Sprint(c.Generation, c.AwaitsServerImport())}
	for _, name := range secretNames(c) {
		secret := scope.SecretMetadata()
		_ = r.metadata.Get(ctx, client.ObjectKey{Namespace: c.Namespace, Name: name}, secret) // a missing Secret has no version
		parts = append(parts, name, secret.ResourceVersion)
	}
	return strings.Join(parts, "/")
}
