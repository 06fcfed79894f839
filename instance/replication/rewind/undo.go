package rewind

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"cnmsql.co/operator/internal/mysql/binlog"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// uuidFile has the server_uuid. A server that starts without it generates a new one.
const uuidFile = "auto.cnf"

// checkOrigin refuses transactions that this server did not assign the GTIDs of.
func checkOrigin(dataDir string, removed gtid.Set) error {
	text, err := os.ReadFile(filepath.Join(dataDir, uuidFile))
	if err != nil {
		return err
	}
	_, rest, _ := strings.Cut(string(text), "server-uuid=")
	uuid, _, _ := strings.Cut(rest, "\n")
	if foreign := removed.WithoutSource(strings.TrimSpace(uuid)); !foreign.IsEmpty() {
		return refuse(Foreign, "transactions %s are from another server", foreign)
	}
	return nil
}

// checkUndo refuses unless crash recovery would undo the whole tail.
func (f logFile) checkUndo(ctx context.Context, dataDir string, end tail) error {
	reader := &contentReader{file: f}
	defer reader.walker.Close()
	// prepared has at most one entry for each session that was waiting.
	prepared := map[string]gtid.Set{}
	_, err := f.each(ctx, end.from, end.to, func(t located) error {
		c, err := reader.read(t)
		if err != nil {
			return err
		}
		if c.kind == xaPrepare {
			prepared[c.xid] = t.GTID
		}
		why, err := f.obstacle(c.kind, dataDir)
		if why != "" {
			return refuse(NotAtomic, "crash recovery cannot undo transaction %s: %s", t.GTID, why)
		}
		return err
	})
	if err != nil || len(prepared) == 0 {
		return err
	}
	// Crash recovery gives a prepared XA transaction the outcome that its XID last had in the file.
	_, err = f.each(ctx, f.Size, end.from, func(t located) error {
		c, err := reader.read(t)
		if again, reused := prepared[c.xid]; reused && err == nil {
			return refuse(NotAtomic, "crash recovery cannot undo transaction %s: it reuses the XID of %s", again, t.GTID)
		}
		return err
	})
	return err
}

// obstacle returns why crash recovery would not undo a kind of transaction, or "".
func (f logFile) obstacle(k kind, dataDir string) (string, error) {
	switch k {
	case twoPhase, empty:
		return "", nil
	case atomicDDL:
		// ALTER TABLE from another engine to InnoDB is logged as atomic, but commits a part of its work early.
		table, err := otherEngine(dataDir)
		if table == "" {
			return "", err
		}
		return fmt.Sprintf("it is DDL, and not all tables use InnoDB (see %s)", table), nil
	case databaseDDL:
		return "it creates, alters or drops a database", nil
	case xaPrepare, xaDecision:
		server, err := flavor.Detect(binlog.ServerVersion(f.Description))
		if err != nil || server.Version.AtLeast(8, 0, 30) {
			return "", err
		}
		return "XA is not crash-safe before MySQL 8.0.30", nil
	case immediate:
	}
	return "it changes a non-transactional table or is not an atomic statement", nil
}

// otherEngine returns the definition file of a user's table that does not use InnoDB, or "". InnoDB has no such files.
func otherEngine(dataDir string) (string, error) {
	files, err := fs.Glob(os.DirFS(dataDir), "*/*.sdi")
	for _, name := range files {
		if schema := path.Dir(name); schema != "mysql" && schema != "performance_schema" {
			return name, nil
		}
	}
	return "", err
}
