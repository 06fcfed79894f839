package source

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// tailPage is how many events one statement reads.
const tailPage = 5000

// logTail reads a source's binary log, to tell its clients' transactions from housekeeping. It keeps its progress through
// an error, so a timeout only interrupts it.
type logTail struct {
	file   string
	offset uint64
	// skipping is true within a transaction that the reader knows.
	skipping bool
	// passed are the transactions that were read. housekeeping is true if the reader did not know one of them.
	passed       gtid.Set
	housekeeping bool
}

// History is what a Cluster has of a source's transactions.
type History struct {
	// Executed is unresolved.
	Executed gtid.Set
	// ServerIDs are those of the Cluster's instances. A source that replicates from the Cluster logs their transactions.
	ServerIDs []uint32
}

func (h History) wrote(serverID string) bool {
	id, ok := gtid.ParseServerID(serverID)
	return ok && slices.Contains(h.ServerIDs, id)
}

// tailAtEnd starts at the end of the binary log.
func (s *session) tailAtEnd(ctx context.Context) (*logTail, error) {
	rows, err := s.binaryLogStatus(ctx)
	if err != nil {
		return nil, err
	}
	if len(rows) == 0 {
		return nil, errors.New("the binary log is off")
	}
	offset, err := strconv.ParseUint(rows[0]["Position"], 10, 64)
	return &logTail{file: rows[0]["File"], offset: offset}, err
}

// tailAfter starts at the newest file before which the source has logged only known transactions, or else at the oldest.
func (s *session) tailAfter(ctx context.Context, h History) (*logTail, error) {
	files, err := s.binaryLogs(ctx)
	if err != nil {
		return nil, err
	}
	low, high := 0, len(files)-1
	for low < high {
		middle := (low + high + 1) / 2
		// The list of earlier GTIDs follows the format description and, on MariaDB, the start of encryption.
		rows, err := s.rows(ctx, "SHOW BINLOG EVENTS IN "+flavor.Quote(files[middle])+" LIMIT 3")
		if err != nil {
			return nil, err
		}
		if slices.ContainsFunc(rows, func(row map[string]string) bool { return s.listsOnlyKnown(row, h) }) {
			low = middle
		} else {
			high = middle - 1
		}
	}
	return &logTail{file: files[low]}, nil
}

func (s *session) listsOnlyKnown(event map[string]string, h History) bool {
	if kind := event["Event_type"]; kind != "Previous_gtids" && kind != "Gtid_list" {
		return false
	}
	_, others, err := s.byAuthor(strings.Trim(event["Info"], "[]"), h)
	return err == nil && h.Executed.Contains(others)
}

// byAuthor splits a MySQL GTID set into the part that the Cluster has and the rest. It splits a MariaDB binary log state
// into the Cluster's own transactions and those of other servers, because a position alone hides all but the last author.
func (s *session) byAuthor(text string, h History) (own, others gtid.Set, err error) {
	if !s.dialect.IsMariaDB() {
		all, err := gtid.Parse(text)
		all = all.WithoutSource(flavor.HeartbeatSource)
		return all.Intersect(h.Executed), all.Minus(h.Executed), err
	}
	for entry := range strings.SplitSeq(text, ",") {
		set, err := gtid.ParseMariaDB(entry)
		if err != nil {
			return own, others, err
		}
		if parts := strings.Split(entry, "-"); len(parts) > 1 && h.wrote(parts[1]) {
			own = own.Union(set)
		} else {
			others = others.Union(set)
		}
	}
	return own, others, nil
}

// binaryLogs returns at least one name, the oldest first.
func (s *session) binaryLogs(ctx context.Context) (files []string, err error) {
	rows, err := s.rows(ctx, "SHOW BINARY LOGS")
	for _, row := range rows {
		files = append(files, row["Log_name"])
	}
	if err == nil && len(files) == 0 {
		err = errors.New("the source has no binary log")
	}
	return files, err
}

// filesLeft returns the files from the tail's own on. It lists them only after a rotation, because a long list stalls the
// source's commits.
func (t *logTail) filesLeft(ctx context.Context, s *session) ([]string, error) {
	if end, err := s.tailAtEnd(ctx); err == nil && end.file == t.file {
		return []string{t.file}, nil
	}
	files, err := s.binaryLogs(ctx)
	return files[max(slices.Index(files, t.file), 0):], err
}

// nextChange reads up to the first change by a client that h lacks, and describes it. It returns "" at the end of the log.
func (t *logTail) nextChange(ctx context.Context, s *session, h History) (string, error) {
	files, err := t.filesLeft(ctx, s)
	if err != nil {
		return "", err
	}
	providers, err := s.providerAccounts(ctx)
	if err != nil {
		return "", err
	}
	for _, file := range files {
		if file != t.file {
			t.file, t.offset = file, 0
		}
		for more := true; more; {
			events, err := s.rows(ctx, fmt.Sprintf("SHOW BINLOG EVENTS IN %s FROM %d LIMIT %d", flavor.Quote(file), t.offset, tailPage))
			if err != nil {
				return "", err
			}
			for _, event := range events {
				if change := t.take(event, h, providers); change != "" {
					return change, nil
				}
			}
			more = len(events) == tailPage
		}
	}
	return "", nil
}

// take passes an event, unless it is a change by a client.
func (t *logTail) take(event map[string]string, h History, providers func(grantee) bool) string {
	switch kind := event["Event_type"]; {
	case strings.HasPrefix(kind, "Gtid") && kind != "Gtid_list":
		id := eventGTID(event["Info"])
		t.skipping = h.wrote(event["Server_id"]) || !id.IsEmpty() && h.Executed.Contains(id)
		t.passed, t.housekeeping = t.passed.Union(id), t.housekeeping || !t.skipping
	case !t.skipping:
		if change := clientChange(kind, event["Info"], providers); change != "" {
			return change
		}
	}
	// MariaDB has no end position inside a transaction. That event is then read again.
	start, _ := strconv.ParseUint(event["Pos"], 10, 64)
	end, _ := strconv.ParseUint(event["End_log_pos"], 10, 64)
	t.offset = max(start, end)
	return ""
}
