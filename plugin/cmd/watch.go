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
	"cnmsql.co/operator/plugin/view"
)

// tick is how often ages are drawn anew. Nothing is read for that.
const tick = time.Second

// clear empties a terminal and begins at its top.
const clear = "\x1b[H\x1b[2J\x1b[3J"

// watching draws a Cluster's status anew whenever it or one of its Pods has changed, until it is interrupted.
type watching struct {
	o         Options
	c         client.WithWatch
	read      fetcher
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

// once goes on until a watch ends, which a server may do at any time. What is drawn is read after the watches have begun.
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
	var changed <-chan watch.Event // never, for a person who may not read Pods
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

// draw replaces what is on a terminal; elsewhere it adds what has changed but ages.
func (w *watching) draw(s answer) error {
	text := s.Text(w.o.screen())
	if w.o.Size != nil {
		if columns, rows := w.o.Size(); columns > 0 {
			_, err := fmt.Fprint(w.o.Out, clear, top(text, rows))
			return err
		}
	}
	still := s.Text(view.Screen{}) // every age is none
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

// top is as much of a text as a terminal has rows for, the one for the cursor left out: what matters most comes first, and would
// be scrolled away.
func top(text string, rows int) string {
	lines := strings.SplitAfter(strings.TrimSuffix(text, "\n"), "\n")
	if rows < 3 || len(lines) < rows {
		return text
	}
	return strings.Join(lines[:rows-2], "") + fmt.Sprintf("(%d more lines: enlarge the window, or omit --watch)\n", len(lines)-rows+2)
}
