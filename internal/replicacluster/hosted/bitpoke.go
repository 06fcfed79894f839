package hosted

import "time"

const (
	// BitpokeSchema has the heartbeat of bitpoke's operator.
	BitpokeSchema = "sys_operator"
	// ReadOnlyMustLast is how long read_only must stay on if something may clear it: three rounds of bitpoke's operator.
	ReadOnlyMustLast = 15 * time.Second
)
