package cmd

import (
	"context"
	"fmt"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/text/shortlist"
	"cnmsql.co/operator/internal/text/termtext"
	"cnmsql.co/operator/plugin/view"
)

// tick is how often ages are redrawn. That needs no API request.
const tick = time.Second

// clear clears a terminal and moves the cursor to the top.
const clear = "\x1b[H\x1b[2J\x1b[3J"

// watching redraws a Cluster's status whenever it or one of its Pods changes, until it is interrupted.
type watching struct {
	o         Options
	c         client.WithWatch
	read      fetcher
	changed   <-chan struct{}
	namespace string
	name      string
	// drawn is what is on the screen.
	drawn string
}

func (w *watching) run(ctx context.Context) error {
	for ctx.Err() == nil {
		if err := w.once(ctx); err != nil && ctx.Err() == nil {
			return err
		}
	}
	return nil // it was interrupted
}

// once runs until a watch ends, which the server may cause at any time. It reads the state after starting the watches.
func (w *watching) once(ctx context.Context) error {
	s, name, err := w.read(ctx, w.o, w.c, w.namespace, w.name)
	if err != nil {
		return ended(ctx, err)
	}
	w.name = name
	clusters, err := w.c.Watch(ctx, &api.ClusterList{}, client.InNamespace(w.namespace), client.MatchingFields{"metadata.name": w.name})
	if apierrors.IsForbidden(err) {
		return w.poll(ctx, s)
	}
	if err != nil {
		return ended(ctx, fmt.Errorf("watching Cluster %s: %w", w.name, err))
	}
	defer clusters.Stop()
	var changed <-chan watch.Event // never fires for a user who may not read Pods
	if pods, err := w.c.Watch(ctx, &corev1.PodList{}, client.InNamespace(w.namespace), client.MatchingLabels{api.LabelCluster: w.name}); err == nil {
		defer pods.Stop()
		changed = pods.ResultChan()
	}
	ages := time.NewTicker(tick)
	defer ages.Stop()
	for again := true; ; {
		if again {
			if s, _, err = w.read(ctx, w.o, w.c, w.namespace, w.name); err != nil {
				return ended(ctx, err)
			}
		}
		if err := w.draw(s); err != nil {
			return err
		}
		open := true
		select {
		case <-ctx.Done():
			return ctx.Err()
		case _, open = <-clusters.ResultChan():
			again = true
		case _, open = <-changed:
			again = true
		case <-w.changed:
			again = true
		case <-ages.C:
			again = false
		}
		if !open {
			return nil
		}
	}
}

// poll draws the status and waits a tick, for a user who may not watch Clusters.
func (w *watching) poll(ctx context.Context, s answer) error {
	if err := w.draw(s); err != nil {
		return err
	}
	select {
	case <-ctx.Done():
	case <-time.After(tick):
	}
	return nil
}

// ended prefers the end of the context to the error that it caused.
func ended(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	return err
}

// draw replaces the content of a terminal. Other outputs get the status appended, if more than the ages changed.
func (w *watching) draw(s answer) error {
	text := s.Text(w.o.screen())
	if w.o.Size != nil {
		if columns, rows := w.o.Size(); columns > 0 {
			var frame strings.Builder
			_, _ = fmt.Fprint(termtext.NewWriter(&frame), firstRows(text, rows))
			_, err := fmt.Fprint(termtext.Unfiltered(w.o.Out), clear, frame.String())
			return err
		}
	}
	still := s.Text(view.Screen{}) // without ages
	if still == w.drawn {
		return nil
	}
	rule := ""
	if w.drawn != "" {
		rule = strings.Repeat("-", 40) + "\n"
	}
	w.drawn = still
	_, err := fmt.Fprint(w.o.Out, rule, text)
	return err
}

// firstRows cuts a text to the terminal's rows, less one for the cursor. The most important lines come first, and would
// scroll away.
func firstRows(text string, rows int) string {
	lines := strings.SplitAfter(strings.TrimSuffix(text, "\n"), "\n")
	if rows < 3 || len(lines) < rows {
		return text
	}
	return shortlist.Join(lines, rows-2, "", "(%d more lines: enlarge the window, or omit --watch)\n")
}
