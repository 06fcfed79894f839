package v1alpha1

import (
	"context"
	"math/rand/v2"

	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/webhooks/validate"
)

// A random serverIDBase is a multiple of serverIDStep, up to the schema's maximum.
const (
	serverIDStep  = 10_000
	serverIDBases = 200_000
)

// defaultServerIDBase gives a new replica cluster other server IDs than its source has. It is not part of
// DefaultStored, which is deterministic. stored is nil for a new Cluster.
func defaultServerIDBase(c, stored *api.Cluster) {
	switch base := &c.Spec.Replication.ServerIDBase; {
	case *base != 0:
	case stored != nil:
		*base = stored.Spec.Replication.ServerIDBase
	case c.Spec.WantsReplica():
		*base = serverIDStep * (1 + rand.Int32N(serverIDBases)) // #nosec G404 -- not a secret
	}
}

// knownConnectionKeys refuses unknown keys of connectionParameters, which a decoded Cluster no longer has.
type knownConnectionKeys struct{ admission.Handler }

// Handle implements admission.Handler.
func (k knownConnectionKeys) Handle(ctx context.Context, request admission.Request) admission.Response {
	if errs := validate.ConnectionKeys(request.OldObject.Raw, request.Object.Raw); len(errs) > 0 {
		return admission.Denied(firstErrors(errs).ToAggregate().Error())
	}
	return k.Handler.Handle(ctx, request)
}
