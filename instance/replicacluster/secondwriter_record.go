package replicacluster

import (
	"cmp"
	"encoding/json"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/storage/file"
	"cnmsql.co/operator/internal/protocol"
)

// WriterRecord is the part of protocol.Writer that outlasts the Cluster's status. It is safe for concurrent use.
type WriterRecord struct {
	Path string

	// writing is not taken by Current, so a slow disk cannot block a report.
	writing sync.Mutex
	current atomic.Pointer[protocol.Writer]
}

// Current returns the zero value if nothing is recorded.
func (r *WriterRecord) Current() protocol.Writer {
	if w := r.current.Load(); w != nil {
		return *w
	}
	return protocol.Writer{}
}

// Update brings the record in line with the Cluster. source is the last read of its source, or nil.
func (r *WriterRecord) Update(c *api.Cluster, source *protocol.SourceState) error {
	return r.change(func(w protocol.Writer) protocol.Writer { return recordOf(w, c, source) })
}

// Clear must succeed before the instance lets another Cluster take over.
func (r *WriterRecord) Clear() error {
	return r.change(func(protocol.Writer) protocol.Writer { return protocol.Writer{} })
}

func recordOf(w protocol.Writer, c *api.Cluster, source *protocol.SourceState) protocol.Writer {
	switch s := c.Status.Replica; {
	case c.Spec.Replica == nil || c.Spec.WantsReplica(), source != nil && source.Managed && !source.ReadOnly:
		return protocol.Writer{}
	case c.Status.ReadOnly() && (s.State == api.ReplicaDemoting || s.Handover || s.Superseded || s.FinalGTIDSet != ""):
		return protocol.Writer{}
	case c.Status.ReadOnly() || c.Status.CurrentPrimary == "":
		return w
	}
	external := w.External && w.Source == c.Spec.Replica.Source
	if source != nil {
		external = !source.Managed && !source.Archive
	}
	return protocol.Writer{ClusterUID: string(c.UID), Source: c.Spec.Replica.Source, External: external}
}

func (r *WriterRecord) change(next func(protocol.Writer) protocol.Writer) error {
	r.writing.Lock()
	defer r.writing.Unlock()
	if r.current.Load() == nil {
		text, err := os.ReadFile(r.Path)
		if err != nil && !os.IsNotExist(err) {
			return err
		}
		var w protocol.Writer
		_ = json.Unmarshal(text, &w) // a missing or damaged record proves nothing
		r.current.Store(&w)
	}
	w := next(r.Current())
	if w == r.Current() {
		return nil
	}
	text, err := json.Marshal(w)
	if err != nil {
		return err
	}
	if w == (protocol.Writer{}) {
		// A removal also works on a full volume.
		err = cmp.Or(os.RemoveAll(r.Path), file.Sync(filepath.Dir(r.Path)))
	} else {
		err = file.Replace(r.Path, text, 0o600)
	}
	if err == nil {
		r.current.Store(&w)
	}
	return err
}
