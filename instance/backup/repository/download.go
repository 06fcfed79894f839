package repository

import (
	"bytes"
	"context"
	"iter"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/pack"
	"cnmsql.co/operator/instance/backup/store"
)

// The limits of reading ahead. Stored parts are several times smaller than their content, so many are requested and
// few are decoded at a time.
const (
	// aheadBytes is the memory for stored parts. It gives between fewestRequests and mostRequests at a time.
	aheadBytes     = 48 << 20
	fewestRequests = 4
	mostRequests   = 16
	// decodedParts includes the one that is being used.
	decodedParts = 3
)

// Download is a request for the parts of a base backup.
type Download struct {
	BackupID string
	Parts    []format.Part
	// From is the number of the first part to read.
	From int
	// Meter counts the stored bytes and reports an outage, which the download waits for.
	Meter *store.Meter
	// Secondary reads less far ahead, for a download that runs beside a larger one.
	Secondary bool
}

type storedPart struct {
	n    int
	data []byte
}

// Parts yields the verified parts in order, and reads ahead. A part is valid until the next one is requested.
func (r *Repository) Parts(ctx context.Context, d Download) iter.Seq2[[]byte, error] {
	largest := int64(1)
	for _, p := range d.Parts {
		largest = min(max(largest, p.Size), maxStoredPart)
	}
	requests, decoders := int(min(max(aheadBytes/largest, fewestRequests), mostRequests)), decodedParts
	if d.Secondary {
		requests, decoders = requests/2, 2
	}
	stored, plain := &buffers{size: int(largest) + bytes.MinRead}, &buffers{size: pack.PartSize}
	fetched := func(ctx context.Context) iter.Seq2[storedPart, error] {
		return store.FetchAhead(ctx, requests, store.Numbers(d.From, len(d.Parts)), func(ctx context.Context, n int) (p storedPart, err error) {
			buffer := stored.get(largest)
			err = d.Meter.Resume(ctx, func() (progressed bool, err error) {
				p.data, err = r.fetch(ctx, buffer, format.PartKey(d.BackupID, n), d.Parts[n])
				return false, err
			})
			p.n = n
			return p, err
		})
	}
	decoded := store.FetchAhead(ctx, decoders, fetched, func(_ context.Context, p storedPart) ([]byte, error) {
		defer stored.put(p.data)
		return r.decode(plain.get(pack.PartSize), format.PartKey(d.BackupID, p.n), p.data, d.Parts[p.n], format.MaxPart)
	})
	return func(yield func([]byte, error) bool) {
		n := d.From
		for data, err := range decoded {
			if err == nil {
				d.Meter.Add(d.Parts[n].Size)
			}
			if !yield(data, err) {
				return
			}
			plain.put(data)
			n++
		}
	}
}
