package observer

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"

	"k8s.io/apimachinery/pkg/types"

	"cnmsql.co/operator/instance/protocol"
)

// Declare sends the desired schema and accounts of one object to an instance. It fails if the instance is not observed,
// is unreachable, or is not the writable primary of the declaration's generation.
func (o *Observer) Declare(ctx context.Context, cluster types.NamespacedName, instance string, d protocol.Declaration) (protocol.DeclarationResult, error) {
	var result protocol.DeclarationResult
	w := o.watcher(cluster, instance)
	if w == nil {
		return result, fmt.Errorf("instance %s of %s is not observed", instance, cluster)
	}
	body, err := json.Marshal(d)
	if err != nil {
		return result, fmt.Errorf("encoding the declaration of %s: %w", d.Owner, err)
	}
	response, err := w.group.client.Load().Do(ctx, instance, http.MethodPut, protocol.PathAccounts, body)
	if err != nil {
		return result, err
	}
	defer func() { _ = response.Body.Close() }()
	if err := json.NewDecoder(io.LimitReader(response.Body, protocol.MaxReport)).Decode(&result); err != nil {
		return protocol.DeclarationResult{}, fmt.Errorf("reading the answer of %s: %w", instance, err)
	}
	return result, nil
}
