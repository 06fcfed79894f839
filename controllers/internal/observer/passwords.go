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
	w := o.watcher(cluster, instance)
	if w == nil {
		return fmt.Errorf("instance %s of %s is not observed", instance, cluster)
	}
	body, err := json.Marshal(p)
	if err != nil {
		return fmt.Errorf("encoding the passwords: %w", err)
	}
	response, err := w.group.client.Load().Do(ctx, instance, http.MethodPut, protocol.PathPasswords, body)
	if err != nil {
		return err
	}
	_ = response.Body.Close()
	return nil
}
