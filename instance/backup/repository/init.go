package repository

import (
	"context"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/internal/protocol"
)

// Init writes archive.json unless it exists and is intact. It fails for an archive of an unknown format.
func (r *Repository) Init(ctx context.Context) error { return r.InitFormat(ctx, format.Format) }

// InitFormat is Init that also raises the format. That must precede the first index of the format, so that older
// versions refuse the archive and prune nothing.
//
// An archive that begins with a key requires authentication. A writer without a key lifts that only for readers
// without one.
func (r *Repository) InitFormat(ctx context.Context, version int) error {
	info, e, err := getEnveloped[format.Info](ctx, r, format.InfoKey)
	// A Pod may have written it before its mounted Secret named the adoption.
	lacksAdoption := err == nil && info.Adopted == "" && r.info.Adopted != ""
	if lacksAdoption {
		info = r.completed(info)
	}
	intact := err == nil && info.Format >= version && !lacksAdoption
	if lost(err) {
		info, err = r.newInfo(ctx)
	}
	if err != nil {
		return err
	}
	if a := e.Authentication; intact && (!a.Required || a.MACs[r.recipient()] != nil) {
		return nil
	}
	if !r.hasKey() {
		r.learn(false)
	}
	info.Format = max(info.Format, version)
	_, err = put(ctx, r, format.InfoKey, info, store.PutOptions{})
	if intact && r.hasKey() && protocol.CauseOf(err) == protocol.CauseStoreLocked {
		return nil // It keeps the MACs of the earlier key.
	}
	return err
}

// newInfo describes a new archive, or one that has lost its archive.json.
func (r *Repository) newInfo(ctx context.Context) (format.Info, error) {
	info := r.info
	info.CreatedAt = time.Now().UTC()
	if r.hasKey() {
		empty, err := r.findPolicy(ctx)
		if err != nil {
			return info, err
		}
		r.learn(empty)
	}
	var c format.Catalog
	_, err := r.Refresh(ctx, &c)
	for _, m := range c.Bases {
		info.Format = max(info.Format, m.Format) // A replacement must protect them too.
	}
	return info, err
}
