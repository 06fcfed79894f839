package observer

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"

	"k8s.io/apimachinery/pkg/types"

	"cnmsql.co/operator/instance/protocol"
)

// SetQueries replaces an instance's custom queries.
func (o *Observer) SetQueries(ctx context.Context, cluster types.NamespacedName, instance string, set protocol.QuerySet) error {
	w := o.watcher(cluster, instance)
	if w == nil {
		return fmt.Errorf("instance %s of %s is not observed", instance, cluster)
	}
	body, err := json.Marshal(set)
	if err != nil {
		return fmt.Errorf("encoding the queries: %w", err)
	}
	response, err := w.group.client.Load().Do(ctx, instance, http.MethodPut, protocol.PathQueries, body)
	if err != nil {
		return err
	}
	_ = response.Body.Close()
	return nil
}
