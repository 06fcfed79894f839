package cmd

import (
	"context"
	"errors"
	"io"
	"net"
	"net/url"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
)

// seen is the result of one poll.
type seen struct {
	done bool
	how  string
	err  error
}

// sights returns the results in turn, and then repeats the last.
func sights(all ...seen) look {
	return func(context.Context) (bool, string, error) {
		s := all[0]
		all = all[min(1, len(all)-1):]
		return s.done, s.how, s.err
	}
}

func TestWaitPrintsEachStepOnce(t *testing.T) {
	unreachable := &url.Error{Op: "Get", URL: "https://api", Err: &net.OpError{Op: "dial", Err: errors.New("connection refused")}}
	for _, tc := range []struct {
		name  string
		sees  look
		says  string
		code  int
		fails string
	}{
		{"it is done", sights(seen{how: "one"}, seen{how: "one"}, seen{how: "two"}, seen{done: true, how: "three"}), "one\ntwo\nthree\n", 0, ""},
		{"it is refused", sights(seen{how: "one"}, seen{err: errors.New("no")}), "one\n", ExitFailed, "no"},
		{"time is up", sights(seen{how: "one"}), "one\n", ExitTimeUp, "timed out after 1m0s, but the operation continues: one"},
		{
			"the API server is restarted", sights(seen{how: "one"}, seen{err: unreachable}, seen{err: apierrors.NewServiceUnavailable("starting")}, seen{done: true, how: "two"}),
			"one\ncannot read the progress, retrying (Get \"https://api\": dial: connection refused)\ncannot read the progress, retrying (starting)\ntwo\n", 0, "",
		},
		{"the API server is gone", sights(seen{err: unreachable}), "cannot read the progress, retrying (Get \"https://api\": dial: connection refused)\n", ExitTimeUp, "continues: cannot read the progress"},
		{"a permission was revoked", sights(seen{err: apierrors.NewForbidden(schema.GroupResource{Resource: "clusters"}, "c1", nil)}), "", ExitFailed, "forbidden"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var out strings.Builder
				w := waiting{timeout: time.Minute}
				err := w.until(t.Context(), &out, "undo", tc.sees)
				if out.String() != tc.says || ExitCode(err) != tc.code || err != nil && !strings.Contains(err.Error(), tc.fails) {
					t.Errorf("%d, %v\n%s", ExitCode(err), err, out.String())
				}
			})
		})
	}
}

// A one-second operation is seen within a second, and a one-hour operation does not load the API server.
func TestLongWaitPollsLessOften(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		from := time.Now()
		var at []time.Duration
		w := waiting{timeout: time.Hour}
		err := w.until(t.Context(), io.Discard, "", func(context.Context) (bool, string, error) {
			at = append(at, time.Since(from))
			return false, "", nil
		})
		if ExitCode(err) != ExitTimeUp || at[1] != soonest || at[len(at)-1] != time.Hour || len(at) > int(time.Hour/latest)+100 {
			t.Errorf("%v: %d polls, the second at %s, the last at %s", err, len(at), at[1], at[len(at)-1])
		}
	})
}

// Each verb that waits reports its own progress messages.
func TestEveryWaitingVerbReportsProgress(t *testing.T) {
	for line, want := range map[string]string{
		"promote c1 2":           "waiting for the switchover to start",
		"fence on c1 2":          "waiting for the operator to fence c1-2",
		"fence off c1 3":         "waiting for the operator to unfence c1-3",
		"restart c1 --yes":       "0 of 3 restarted and ready; remaining: c1-1, c1-2, c1-3",
		"reinit c1 2 --yes":      "waiting for the operator to start re-cloning c1-2",
		"reinit c1 2 c1-2 --yes": "waiting for the operator to start re-cloning c1-2",
	} {
		c := cluster("a", "c1")
		c.Status.FencedInstances = []string{"c1-3"}
		w := newWorld(t, c, aPod("c1-1", "x"), aPod("c1-2", "x"), aPod("c1-3", "x"))
		out, err := w.call(append(strings.Fields(line), "--wait", "--timeout", "10ms")...)
		if lines := strings.Split(out, "\n"); ExitCode(err) != ExitTimeUp || !slices.ContainsFunc(lines, func(l string) bool { return strings.HasPrefix(l, want) }) {
			t.Errorf("%s: %v\n%s", line, err, out)
		}
	}
}

func TestPromoteShowsTheOperatorsMessage(t *testing.T) {
	w := newWorld(t, cluster("a", "c1"))
	w.funcs.SubResourcePatch = func(ctx context.Context, c client.Client, sub string, o client.Object, p client.Patch, opts ...client.SubResourcePatchOption) error {
		err := c.SubResource(sub).Patch(ctx, o, p, opts...)
		w.update("c1", func(c *api.Cluster) {
			c.Status.PhaseReason = "switching over from c1-1 to c1-2 (requested)"
			c.Status.PrimaryTransition = &api.PrimaryTransition{From: "c1-1", To: "c1-2", Generation: 2}
		})
		return err
	}
	out, err := w.call("promote", "c1", "2", "--wait", "--timeout", "10ms")
	if ExitCode(err) != ExitTimeUp || !strings.Contains(out, "\nswitching over from c1-1 to c1-2 (requested)\n") {
		t.Errorf("%v\n%s", err, out)
	}
}

// A user who fences the primary wants to know whether another instance accepts writes.
func TestFencingThePrimaryReportsItsSuccessor(t *testing.T) {
	for primary, want := range map[string]string{"c1-1": "no replica has been promoted yet", "c1-3": "; the primary is c1-3"} {
		w := newWorld(t, cluster("a", "c1"), aPod("c1-1", "x"))
		w.funcs.Patch = func(ctx context.Context, c client.WithWatch, o client.Object, p client.Patch, opts ...client.PatchOption) error {
			if err := c.Patch(ctx, o, p, opts...); err != nil {
				return err
			}
			w.update("c1", func(c *api.Cluster) {
				c.Status.FencedInstances, c.Status.StoppedInstances, c.Status.CurrentPrimary = []string{"c1-1"}, []string{"c1-1"}, primary
			})
			return nil
		}
		if out, err := w.call("fence", "on", "c1", "1", "--wait"); err != nil || !strings.Contains(out, "mysqld has stopped") || !strings.Contains(out, want) {
			t.Errorf("%v\n%s", err, out)
		}
	}
}

// A terminal delivers no input until Enter is pressed.
func TestPromptCanBeInterrupted(t *testing.T) {
	w := newWorld(t, diverged())
	terminal, _ := io.Pipe()
	ctx, interrupt := context.WithCancel(t.Context())
	var out syncWriter
	ended := make(chan error)
	go func() {
		o := w.options(&out)
		o.In, o.Terminal = Typed(ctx, terminal), true
		c := New(o)
		c.SetArgs([]string{"reinit", "c1", "3"})
		ended <- c.ExecuteContext(ctx)
	}()
	out.until(t, "[y/N]")
	interrupt()
	if err := <-ended; ExitCode(err) != ExitInterrupted || !strings.Contains(err.Error(), "nothing was changed") || w.ordered("c1") != "" {
		t.Errorf("%d, %v; annotation %q", ExitCode(err), err, w.ordered("c1"))
	}
}

func TestTypedInputArrivesIntact(t *testing.T) {
	got, err := io.ReadAll(Typed(t.Context(), strings.NewReader("y\nmore")))
	if err != nil || string(got) != "y\nmore" {
		t.Errorf("%q, %v", got, err)
	}
}
