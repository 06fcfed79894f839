package control

import (
	"github.com/prometheus/client_golang/prometheus"

	"cnmsql.co/operator/internal/protocol"
)

var (
	sourceStreaming = description("source_streaming", "1 when the primary of a replica cluster receives and applies its source's transactions. Absent on other instances.")
	sourceLag       = description("source_lag_seconds", "How far the primary of a replica cluster is behind its source. Absent on other instances and while it is unknown.")
)

func collectSource(f *protocol.Following, gauge func(*prometheus.Desc, float64, ...string)) {
	if f == nil {
		return
	}
	gauge(sourceStreaming, number(f.Streaming))
	if f.LagMillis != nil {
		gauge(sourceLag, float64(*f.LagMillis)/1000)
	}
}
