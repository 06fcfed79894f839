package repository

import (
	"context"

	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/internal/protocol"
)

// FollowCredentials lets reads outlast a rotation of the credentials in opened. Call it before any concurrent use.
func (r *Repository) FollowCredentials(opened protocol.Store, settings func(context.Context) (protocol.Store, error)) {
	r.store = store.Renewing(r.store, opened, settings)
}
