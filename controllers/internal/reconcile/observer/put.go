package observer

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"

	"k8s.io/apimachinery/pkg/types"

	"cnmsql.co/operator/instance/protocol"
)

// SetPasswords sends an instance the desired state of the built-in accounts. Its reports show the outcome.
func (o *Observer) SetPasswords(ctx context.Context, cluster types.NamespacedName, instance string, p protocol.Passwords) error {
	return put(ctx, o, cluster, instance, protocol.PathPasswords, p)
}

// SetQueries replaces an instance's custom queries.
func (o *Observer) SetQueries(ctx context.Context, cluster types.NamespacedName, instance string, set protocol.QuerySet) error {
	return put(ctx, o, cluster, instance, protocol.PathQueries, set)
}

// put sends desired state to a route that answers only with a status code.
func put[T protocol.Passwords | protocol.QuerySet](ctx context.Context, o *Observer, cluster types.NamespacedName, instance, path string, state T) error {
	w := o.watcher(cluster, instance)
	if w == nil {
		return fmt.Errorf("instance %s of %s is not observed", instance, cluster)
	}
	body, err := json.Marshal(state)
	if err != nil {
		return fmt.Errorf("encoding the request to %s: %w", path, err)
	}
	response, err := w.group.client.Load().Do(ctx, instance, http.MethodPut, path, body)
	if err != nil {
		return err
	}
	_ = response.Body.Close()
	return nil
}
