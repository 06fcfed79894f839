package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// flavorRatios compare the medians of MariaDB and MySQL through the Service, for each way that both have.
func (t *table) flavorRatios() (lines []string) {
	for _, way := range inOrder(t.ways, ways) {
		a, b := t.pauses[cell{way, throughService, mariadb}], t.pauses[cell{way, throughService, product}]
		if len(a) > 0 && len(b) > 0 {
			lines = append(lines, fmt.Sprintf("%s / %s, %s: %.2f (medians %s and %s)",
				mariadb, product, way, median(a).Seconds()/median(b).Seconds(), seconds(median(a)), seconds(median(b))))
		}
	}
	return lines
}

func (t *table) memory() (lines []string) {
	for _, side := range inOrder(t.sides, sides) {
		if bytes := t.resident[side]; bytes > 0 {
			lines = append(lines, fmt.Sprintf("instance manager, %s: at most %.1f MiB resident after a run", side, float64(bytes)/(1<<20)))
		}
	}
	return lines
}

// managerMemory is the resident memory of a Cluster's largest instance manager.
func (b *bench) managerMemory(ctx context.Context, key client.ObjectKey) (most int64, err error) {
	err = framework.Await(ctx, "the metrics of the instance managers", time.Minute, func(ctx context.Context) (bool, string, error) {
		pods, err := b.e.Pods(ctx, key)
		for i := range pods {
			bytes, err := b.residentAt(ctx, pods[i].Status.PodIP)
			if err != nil {
				return false, "", fmt.Errorf("%s: %w", pods[i].Name, err)
			}
			most = max(most, bytes)
		}
		return true, "", err
	})
	return most, err
}

func (b *bench) residentAt(ctx context.Context, address string) (int64, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, fmt.Sprintf("http://%s:%d/metrics", address, api.PortMetrics), http.NoBody)
	if err != nil {
		return 0, err
	}
	response, err := (&http.Client{Transport: &http.Transport{DialContext: b.e.Dial, DisableKeepAlives: true}}).Do(request)
	if err != nil {
		return 0, err
	}
	defer func() { _ = response.Body.Close() }()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return 0, err
	}
	return residentIn(string(body))
}

func residentIn(metrics string) (int64, error) {
	const name = "process_resident_memory_bytes"
	for line := range strings.Lines(metrics) {
		if value, found := strings.CutPrefix(line, name+" "); found {
			bytes, err := strconv.ParseFloat(strings.TrimSpace(value), 64)
			return int64(bytes), err
		}
	}
	return 0, fmt.Errorf("the metrics have no %s", name)
}
