package manager

import (
	"context"
	"fmt"
	"io"

	"cnmsql.co/operator/instance/config"
	"cnmsql.co/operator/instance/replication/errant"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// RunErrantExport is "instance errant": it reads a GTID set, and writes those transactions from the binary logs.
func RunErrantExport(ctx context.Context, paths Paths, in io.Reader, out io.Writer) error {
	text, err := io.ReadAll(in)
	if err != nil {
		return fmt.Errorf("reading the GTID set: %w", err)
	}
	want, err := gtid.ParseAny(string(text))
	if err != nil {
		return fmt.Errorf("reading the GTID set: %w", err)
	}
	return errant.Logs{Dir: func() string { return config.Paths(paths).Layout().Binlog }}.Answer(ctx, want, out)
}
