package observer

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"

	"k8s.io/apimachinery/pkg/types"

	"cnmsql.co/operator/controllers/runtime/queue"
	"cnmsql.co/operator/internal/protocol"
)

// SetSemiSync sets the number of acknowledgements on an instance. It fails if the instance is not observed, is
// unreachable, or refuses.
func (o *Observer) SetSemiSync(ctx context.Context, cluster types.NamespacedName, instance string, s protocol.SemiSyncSettings) error {
	_, err := put(ctx, o, cluster, instance, protocol.PathSemiSync, s)
	return err
}

// SetPasswords sends an instance the desired state of the built-in accounts. Its reports show the outcome.
func (o *Observer) SetPasswords(ctx context.Context, cluster types.NamespacedName, instance string, p protocol.Passwords) error {
	_, err := put(ctx, o, cluster, instance, protocol.PathPasswords, p)
	return err
}

// SetSourceAccess sends an instance the credentials of its Cluster's source. An empty access withdraws them.
func (o *Observer) SetSourceAccess(ctx context.Context, cluster types.NamespacedName, instance string, a protocol.SourceAccess) error {
	_, err := put(ctx, o, cluster, instance, protocol.PathSource, a)
	return err
}

// SetQueries replaces an instance's custom queries.
func (o *Observer) SetQueries(ctx context.Context, cluster types.NamespacedName, instance string, set protocol.QuerySet) error {
	_, err := put(ctx, o, cluster, instance, protocol.PathQueries, set)
	return err
}

// Declare sends the desired schema and accounts of one object to an instance. It fails if the instance is not observed,
// is unreachable, or is not the writable primary of the declaration's generation.
func (o *Observer) Declare(ctx context.Context, cluster types.NamespacedName, instance string, d protocol.Declaration) (protocol.DeclarationResult, error) {
	body, err := put(ctx, o, cluster, instance, protocol.PathAccounts, d)
	if err != nil {
		return protocol.DeclarationResult{}, err
	}
	var result protocol.DeclarationResult
	if err := json.Unmarshal(body, &result); err != nil {
		return protocol.DeclarationResult{}, fmt.Errorf("parsing the response of %s: %w", instance, err)
	}
	return result, nil
}

// Pause prepares an instance for a volume snapshot, or ends that.
func (o *Observer) Pause(ctx context.Context, cluster types.NamespacedName, instance string, q protocol.PauseRequest) (state protocol.PauseState, err error) {
	body, err := put(ctx, o, cluster, instance, protocol.PathPause, q)
	if err != nil {
		return state, err
	}
	if err := json.Unmarshal(body, &state); err != nil {
		return state, fmt.Errorf("parsing the response of %s: %w", instance, err)
	}
	return state, nil
}

// desired is a state that the operator sends to instances.
type desired interface {
	protocol.SemiSyncSettings | protocol.Passwords | protocol.QuerySet | protocol.Declaration | protocol.SourceAccess | protocol.PauseRequest
}

// put sends desired state to an instance, and returns the body of the response.
func put[T desired](ctx context.Context, o *Observer, cluster types.NamespacedName, instance, path string, state T) ([]byte, error) {
	w := o.watcher(cluster, instance)
	if w == nil {
		return nil, fmt.Errorf("instance %s of %s is not observed", instance, cluster)
	}
	body, err := json.Marshal(state)
	if err != nil {
		return nil, fmt.Errorf("encoding the request to %s: %w", path, err)
	}
	queue.Yield(ctx)
	ctx, cancel := w.unlessFailed(ctx)
	defer cancel()
	if o.o.BeforeWrite != nil {
		if err := o.o.BeforeWrite(ctx); err != nil {
			return nil, err
		}
	}
	response, err := w.group.client.Load().Do(ctx, instance, http.MethodPut, path, body)
	if err != nil {
		return nil, err
	}
	defer func() { _ = response.Body.Close() }()
	if body, err = io.ReadAll(io.LimitReader(response.Body, protocol.MaxReport)); err != nil {
		return nil, fmt.Errorf("reading the response of %s: %w", instance, err)
	}
	return body, nil
}
