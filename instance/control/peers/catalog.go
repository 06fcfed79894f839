package peers

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"

	"cnmsql.co/operator/instance/dump/unlogged"
	"cnmsql.co/operator/internal/protocol"
)

// Catalog requests a list of a replica's objects.
func (p *Client) Catalog(ctx context.Context, instance string, q unlogged.Request) (unlogged.Catalog, error) {
	body, err := json.Marshal(q)
	if err != nil {
		return nil, fmt.Errorf("requesting the catalog of %s: %w", instance, err)
	}
	answer, err := p.open(ctx, instance, http.MethodPost, unlogged.Path, body)
	if err != nil {
		return nil, err
	}
	defer func() { _ = answer.Close() }()
	var catalog unlogged.Catalog
	if err := protocol.NewStreamDecoder(answer, unlogged.MaxResponse).Decode(&catalog); err != nil {
		return nil, fmt.Errorf("reading the response from %s: %w", instance, err)
	}
	return catalog, nil
}
