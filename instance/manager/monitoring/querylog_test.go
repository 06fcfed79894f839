package monitoring

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestDefaultLogFileBelongsToTheUserOnceTheSpecNamesIt(t *testing.T) {
	c := &api.Cluster{}
	named := namedFiles(func() *api.Cluster { return c })
	for value, want := range map[string]bool{"": false, "./c-1-slow.log": true, "/data/c-1-slow.log": true, "/logs/c-1-slow.log": false} {
		c.Generation++
		c.Spec.MySQL.Parameters = map[string]string{"slow-query-log-file": value}
		if got := named("/data/c-1-slow.log"); got != want {
			t.Errorf("with %q: %t, want %t", value, got, want)
		}
	}
}
