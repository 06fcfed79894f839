package peers

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"

	"cnmsql.co/operator/instance/server/warmup"
)

// HotIndexes requests the indexes in an instance's buffer pool.
func (p *Client) HotIndexes(ctx context.Context, instance string) ([]warmup.Index, error) {
	answer, err := p.call(ctx, instance, http.MethodGet, warmup.Path, nil)
	if err != nil {
		return nil, err
	}
	var hot []warmup.Index
	if err := json.Unmarshal(answer, &hot); err != nil {
		return nil, fmt.Errorf("reading the response from %s: %w", instance, err)
	}
	return hot, nil
}
