package cmd

import (
	"context"
	"io"
	"slices"
	"strings"
	"testing"
)

func TestErrantReadsOnlyDivergedInstances(t *testing.T) {
	c := diverged()
	set := c.Status.Divergence[0].GTIDSet
	run := func(failure error, args ...string) (string, error) {
		var out strings.Builder
		o := newWorld(t, c).options(&out)
		o.Exec = func(_ context.Context, in io.Reader, args ...string) ([]byte, error) {
			if asked, _ := io.ReadAll(in); string(asked) != set || !slices.Contains(args, "c1-3") {
				t.Errorf("%v was asked for %s", args, asked)
			}
			return []byte(`{"purged":"` + set + `","purgedCount":3}` + "\n"), failure
		}
		root := New(o)
		root.SetArgs(append([]string{"errant"}, args...))
		err := root.ExecuteContext(t.Context())
		return out.String(), err
	}
	out, err := run(nil)
	wantAll(t, out, err, "Purged", "reinit c1 c1-3")
	out, err = run(io.EOF, "2")
	wantAll(t, out, err, "no errant transactions on c1-2")
	out, err = run(io.EOF, "c1", "3")
	wantAll(t, out, nil, set)
	wantError(t, err, "pods/exec")
	_, err = run(nil, "--limit=0")
	wantError(t, err, "--limit")
}
