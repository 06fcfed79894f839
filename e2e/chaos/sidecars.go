package main

import (
	"context"
	"database/sql"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"cnmsql.co/operator/e2e/framework"
)

const (
	proxyTable = "through_proxy"
	// proxySchema has no unique key on id, so a statement that ran twice leaves two rows.
	proxySchema = "CREATE TABLE IF NOT EXISTS " + proxyTable + " (n BIGINT AUTO_INCREMENT PRIMARY KEY, id BIGINT NOT NULL, KEY (id), " +
		"server VARCHAR(64) NOT NULL, written TIMESTAMP(6) NOT NULL DEFAULT CURRENT_TIMESTAMP(6))"
	// proxyTimeout outlasts every round, so only the sidecar can free a client from a lost server.
	proxyTimeout = time.Hour
	scrapeEvery  = 2 * time.Second
)

// sidecar is a proxy with one writer. If its node is killed, the kubelet restarts it afterwards.
type sidecar struct {
	proxy *framework.Proxy
	// acks has only the times of this writer. All sidecars share one ledger of keys.
	acks *framework.Ledger
	// metrics is the last scrape of each process, because counters restart with it. Read it after clients.stop.
	metrics map[int]string
}

// startSidecars starts one on each instance's node, so that a partition has sidecars on both sides.
func (r *runner) startSidecars(ctx context.Context) ([]*sidecar, error) {
	if !r.proxy {
		return nil, nil
	}
	pods, err := r.e.Pods(ctx, r.key)
	if err != nil {
		return nil, err
	}
	var nodes []string
	for _, pod := range pods {
		nodes = append(nodes, pod.Spec.NodeName)
	}
	slices.Sort(nodes)
	var sidecars []*sidecar
	for _, node := range slices.Compact(nodes) {
		p, err := r.e.StartProxy(ctx, r.key, framework.ProxyOptions{Name: "app-" + node, Node: node})
		if err != nil {
			return nil, fmt.Errorf("starting the sidecar on %s: %w", node, err)
		}
		sidecars = append(sidecars, &sidecar{proxy: p, acks: framework.NewLedger(), metrics: map[int]string{}})
	}
	return sidecars, nil
}

// startProxied creates the table on the primary, and writes through every sidecar until ctx ends.
func (c *clients) startProxied(ctx context.Context, db *framework.Database, service string, primary *sql.DB) error {
	if _, err := primary.ExecContext(ctx, proxySchema); err != nil {
		return fmt.Errorf("creating the table %s: %w", proxyTable, err)
	}
	c.ledgers[proxyTable] = framework.NewLedger()
	for _, s := range c.sidecars {
		through := db.Through(s.proxy)
		through.Resolve, through.Patience = nil, proxyTimeout
		through.From = func(string) string { return s.proxy.Container().Node }
		err := c.start(ctx, through, service, func(key int64) string {
			return fmt.Sprintf("INSERT INTO %s (id, server) VALUES (%d, @@hostname)", proxyTable, key)
		}, c.ledgers[proxyTable], func(_, acked time.Time) { s.acks.Acknowledged(s.acks.Next(), acked) })
		if err != nil {
			return err
		}
		c.all.Go(func() {
			for pause(ctx, scrapeEvery) {
				s.scrape(ctx)
			}
		})
	}
	return c.awaitSidecars(ctx)
}

// scrape skips a sidecar that is down.
func (s *sidecar) scrape(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, scrapeEvery)
	defer cancel()
	pid, err := s.proxy.PID()
	if err != nil {
		return
	}
	if text, err := s.proxy.Metrics(ctx); err == nil {
		s.metrics[pid] = text
	}
}

// awaitSidecars waits until the writer of every sidecar writes without pauses.
func (c *clients) awaitSidecars(ctx context.Context) error {
	return framework.Await(ctx, "writes through every sidecar", calmWithin, func(context.Context) (bool, string, error) {
		now := time.Now()
		for _, s := range c.sidecars {
			if gap := s.acks.Gap(now.Add(-calm), now); gap >= calmPause {
				_, last := c.ledgers[proxyTable].Errors()
				return false, fmt.Sprintf("a pause of %s in Pod %s; the last error of any sidecar: %v", seconds(gap), s.proxy.Pod.Name, last), nil
			}
		}
		return true, "", nil
	})
}

func (c *clients) describeSidecars() string {
	var scrapes []string
	for _, s := range c.sidecars {
		scrapes = slices.AppendSeq(scrapes, maps.Values(s.metrics))
	}
	ledger := c.ledgers[proxyTable]
	failed, _ := ledger.Errors()
	return fmt.Sprintf("%d writes acknowledged through %d sidecars (%d processes), %d attempts failed; %s",
		ledger.Count(), len(c.sidecars), len(scrapes), failed, describeSessions(scrapes))
}

// describeSessions sums the session counters of several processes.
func describeSessions(scrapes []string) string {
	var moved, closed float64
	reasons := map[string]float64{}
	for line := range strings.SplitSeq(strings.Join(scrapes, "\n"), "\n") {
		series, value, _ := strings.Cut(line, " ")
		n, err := strconv.ParseFloat(value, 64)
		if err != nil || n == 0 {
			continue
		}
		if reason, ok := strings.CutPrefix(series, `cnmsql_proxy_sessions_closed_total{reason="`); ok {
			reasons[strings.TrimSuffix(reason, `"}`)] += n
			closed += n
		} else if series == "cnmsql_proxy_sessions_moved_total" {
			moved += n
		}
	}
	text := fmt.Sprintf("sessions moved %.0f, closed %.0f", moved, closed)
	for _, reason := range slices.Sorted(maps.Keys(reasons)) {
		text += fmt.Sprintf("\n    closed with reason %s: %.0f", reason, reasons[reason])
	}
	return text
}
