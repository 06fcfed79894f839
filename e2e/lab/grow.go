package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"
)

// grow adds the missing nodes to a running lab. They are configured like the existing ones.
func (l lab) grow(ctx context.Context, o upOptions, say func(string, ...any)) error {
	if o != (upOptions{nodes: o.nodes, certManager: true}) {
		return errors.New("a lab is up already: only nodes can be added to it; lab down stops it")
	}
	if err := l.checkSettings(); err != nil {
		return err
	}
	s, err := l.status(ctx)
	if err != nil {
		return err
	}
	lack := o.nodes - len(s.Nodes)
	if lack <= 0 {
		say("a lab is up already; nodes: %d", len(s.Nodes))
		return nil
	}
	say("a lab is up already; nodes: %d, which become %d", len(s.Nodes), o.nodes)
	w, a, err := l.waiter(say)
	if err != nil {
		return err
	}
	// Before that the lab may still be starting its first nodes.
	if err := w.until(ctx, "apiserver ready", 3*time.Minute, a.ready); err != nil {
		return err
	}
	for range lack {
		if _, err := l.control(ctx, http.MethodPost, "/add"); err != nil {
			return fmt.Errorf("add a node: %w\nif another checkout started the lab: lab down stops it", err)
		}
	}
	return w.all(ctx, l.nodeConditions(a, o.nodes))
}
