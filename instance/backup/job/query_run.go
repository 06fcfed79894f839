package job

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/search"
	"cnmsql.co/operator/internal/protocol"
)

// This file is "instance query": it answers one protocol.Query about the Cluster's backup store. The plugin runs it
// in an instance's Pod, which has the store's credentials and the network path to it. It only reads.

const (
	maxQuery = 1 << 20
	// memoryLimit is a soft limit: the process shares its container's memory with mysqld.
	memoryLimit = 64 << 20
	// timeout stops a search whose user has left: closing "kubectl exec" does not signal the process.
	timeout = 30 * time.Minute
)

// RunQuery reads a protocol.Query from stdin and writes one protocol.Answer to stdout. A failure is written and returned.
func RunQuery(ctx context.Context, stdin io.Reader, stdout io.Writer) error {
	debug.SetMemoryLimit(memoryLimit)
	return run(ctx, protocol.StoreDir, stdin, stdout)
}

func run(ctx context.Context, dir string, stdin io.Reader, stdout io.Writer) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	a, err := answer(ctx, dir, stdin)
	if errors.Is(err, context.DeadlineExceeded) {
		err = fmt.Errorf("the query did not finish in %s; search a shorter time range", timeout)
	}
	if err != nil {
		a = protocol.Answer{Failure: protocol.FailureOf(err)}
	}
	return errors.Join(err, json.NewEncoder(stdout).Encode(a))
}

func answer(ctx context.Context, dir string, stdin io.Reader) (a protocol.Answer, err error) {
	q, err := readQuery(stdin)
	if err != nil {
		return a, err
	}
	d, err := readDestination(dir)
	if err != nil {
		return a, err
	}
	if q.Catalog != nil {
		a.Catalog, err = search.History(ctx, d)
		return a, err
	}
	if q.Plan != nil && q.Plan.ArchiveID != "" && q.Plan.ArchiveID != d.ArchiveID {
		d = protocol.Destination{Store: d.Store, Cluster: d.Cluster, ArchiveID: q.Plan.ArchiveID, Snapshots: d.Snapshots}
	}
	own, err := search.Open(ctx, d)
	if err != nil {
		return a, err
	}
	if q.Find != nil {
		a.Find, err = search.Find(ctx, own, *q.Find)
		return a, err
	}
	_, plan, err := own.PlanInHistory(ctx, imageServer(ctx), q.Plan.BackupID, q.Plan.Target)
	return protocol.Answer{Plan: search.Plan(plan)}, err
}

// imageServer is the server program of this container, which a recovered Cluster inherits; zero if it cannot be run.
func imageServer(ctx context.Context) format.Server {
	for _, program := range []string{"mariadbd", "mysqld"} {
		if version, err := exec.CommandContext(ctx, program, "--no-defaults", "--version").Output(); err == nil {
			return format.ServerOf(string(version))
		}
	}
	return format.Server{}
}

// readQuery rejects unknown fields: ignoring a newer plugin's filter would give a wrong answer.
func readQuery(stdin io.Reader) (q protocol.Query, err error) {
	in := json.NewDecoder(io.LimitReader(stdin, maxQuery))
	in.DisallowUnknownFields()
	if err := in.Decode(&q); err != nil {
		return q, fmt.Errorf("reading the query: %w; use the plugin of the operator's version", err)
	}
	set := 0
	for _, present := range []bool{q.Catalog != nil, q.Plan != nil, q.Find != nil} {
		if present {
			set++
		}
	}
	if set != 1 {
		return q, errors.New("a query has exactly one of catalog, plan and find")
	}
	return q, nil
}

func readDestination(dir string) (d protocol.Destination, err error) {
	text, err := os.ReadFile(filepath.Join(dir, protocol.ArchiveFile))
	if errors.Is(err, fs.ErrNotExist) || err == nil && len(bytes.TrimSpace(text)) == 0 {
		return d, protocol.Failf(protocol.CauseStoreMisconfigured,
			"this instance has no backup store; set spec.backup, or wait until a recovery has completed, or a minute if you just set it")
	}
	if err != nil {
		return d, fmt.Errorf("reading the store's settings: %w", err)
	}
	if json.Unmarshal(text, &d) != nil { // the error may quote a secret
		return d, protocol.Failf(protocol.CauseStoreMisconfigured, "the store's settings in %s are not valid JSON", protocol.ArchiveFile)
	}
	return d, nil
}
