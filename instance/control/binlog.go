package control

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

const (
	// maxBinlogRequest bounds a request for transactions, in bytes.
	maxBinlogRequest = 1 << 20
	// binlogWriteTimeout is how long the primary may take to upload a chunk before it reads the next.
	binlogWriteTimeout = time.Minute
)

// Binlogs supplies transactions from the binary logs.
type Binlogs interface {
	// Export writes those of the wanted transactions that this instance's binary logs hold.
	Export(ctx context.Context, want gtid.Set, out io.Writer) error
}

// export answers with user data, so it serves only the Cluster's instances and not the operator.
func (c *Control) export(from Binlogs, w http.ResponseWriter, r *http.Request) {
	if _, instance := api.InstanceOrdinal(c.Cluster, subject(r)); !instance {
		problem(w, http.StatusForbidden, "only the instances of this Cluster may read its binary logs")
		return
	}
	var q protocol.BinlogRequest
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxBinlogRequest)).Decode(&q); err != nil {
		problem(w, http.StatusBadRequest, "reading the request: "+err.Error())
		return
	}
	w.Header().Set("Content-Type", "application/octet-stream")
	out := &streamWriter{ResponseWriter: w}
	// An answer that breaks off is like one that lacks the rest: the primary checks what it has received.
	if err := from.Export(r.Context(), q.GTIDs, out); err != nil && !out.started {
		problem(w, http.StatusServiceUnavailable, err.Error())
	}
}

// streamWriter gives each write its own deadline.
type streamWriter struct {
	http.ResponseWriter
	started bool
}

func (s *streamWriter) Write(p []byte) (int, error) {
	s.started = true
	if err := http.NewResponseController(s.ResponseWriter).SetWriteDeadline(time.Now().Add(binlogWriteTimeout)); err != nil {
		return 0, err
	}
	return s.ResponseWriter.Write(p)
}
