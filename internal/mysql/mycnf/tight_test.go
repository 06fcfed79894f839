package mycnf_test

import (
	"slices"
	"testing"

	"cnmsql.co/operator/internal/mysql/mycnf"
)

func TestBuffersShrinkUnderATightLimitUnlessTheUserSetsThem(t *testing.T) {
	for _, c := range []struct {
		version    string
		limit      uint64
		parameters map[string]string
		want       bool
	}{
		{"8.4.3", gib, nil, true},
		{"8.4.3", 0, nil, false},
		{"8.4.3", 2 * gib, nil, false},
		{"8.4.3", gib, map[string]string{"loose-slave-pending-jobs-size-max": "64M"}, false},
		{"11.8.9-MariaDB", gib, nil, false},
	} {
		in := healthy(t, c.version)
		in.Parameters = c.parameters
		args := mycnf.MemoryArgs(in.Server.Dialect(), render(t, in), c.limit)
		if slices.Contains(args, "--replica_pending_jobs_size_max=16M") != c.want {
			t.Errorf("%+v: the arguments are %q", c, args)
		}
	}
}
