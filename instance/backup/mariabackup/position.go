package mariabackup

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strconv"

	"cnmsql.co/operator/internal/mysql/gtid"
)

// positionFile is a file that Stream adds to the copy, with the GTID position of the binary log at the copy's moment.
//
// mariadb-backup records gtid_current_pos. That omits the newest transactions if they have another server_id, as after a
// client has replayed the output of mariadb-binlog. A replica that started from there would apply them twice.
const positionFile = "cnmsql_position"

// coordinates finds the binary log and the offset in the summary that mariadb-backup writes.
var coordinates = regexp.MustCompile(`(?m)^binlog_pos = filename '([^']+)', position '(\d+)'`)

// Position returns the GTID position of the copy in dir. A server on the copy does not know it: see
// flavor.DataTools.SetPosition.
func Position(dir string) (gtid.Set, error) {
	current, err := gtid.MariaDBBackup(os.DirFS(dir))
	if err != nil {
		return gtid.Set{}, err
	}
	text, err := os.ReadFile(filepath.Join(dir, positionFile))
	if errors.Is(err, fs.ErrNotExist) {
		return current, nil
	}
	var logged gtid.Set
	if err == nil {
		logged, err = gtid.ParseMariaDB(string(text))
	}
	if err != nil {
		return gtid.Set{}, fmt.Errorf("reading the position of the copy: %w", err)
	}
	return current.Union(logged), nil
}

// appendPosition adds positionFile to a stream. summaryDir has the summary of the backup that was just streamed.
func (t Tools) appendPosition(ctx context.Context, login Login, summaryDir string, out io.Writer) error {
	name, offset, err := readCoordinates(summaryDir)
	if err != nil {
		return err
	}
	server := t.connect(login)
	defer server.Close()
	var position sql.NullString
	err = server.Ask(ctx, t.Dialect.DataTools().PositionAt(name, offset), func(_ []string, values []sql.RawBytes) {
		position = sql.NullString{String: string(values[0]), Valid: values[0] != nil}
	})
	if err != nil {
		return err
	}
	if !position.Valid {
		return fmt.Errorf("the server has no GTID position for offset %d of %s; the binary log may have been purged", offset, name)
	}
	if err := os.WriteFile(filepath.Join(summaryDir, positionFile), []byte(position.String), 0o600); err != nil {
		return err
	}
	program := t.Dialect.DataTools().Extract
	c := t.Runner().Command(program, "--create", positionFile)
	c.Dir = summaryDir
	return t.pipe(ctx, program, c, out)
}

func readCoordinates(dir string) (name string, offset uint64, err error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return "", 0, err
	}
	for _, e := range entries {
		text, err := os.ReadFile(filepath.Join(dir, e.Name()))
		if err != nil {
			return "", 0, err
		}
		if m := coordinates.FindStringSubmatch(string(text)); m != nil {
			offset, err := strconv.ParseUint(m[2], 10, 64)
			return m[1], offset, err
		}
	}
	return "", 0, errors.New("mariadb-backup recorded no binary log position")
}
