package format_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

func mariadbPosition(t *testing.T, text string) gtid.Set {
	t.Helper()
	s, err := gtid.ParseMariaDB(text)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestAMariaDBTargetTimeExcludesItsOwnSecond(t *testing.T) {
	timeline := format.LineTimeline{{Generation: 1, ServerID: 1}}
	start := time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)
	history := timeline.History(mariadbPosition(t, "0-1-4"))
	var transactions []format.Transaction
	for i, second := range []time.Duration{0, 0, 1, 2} {
		one := format.LineOf(history).Last(mariadbPosition(t, fmt.Sprint("0-1-", i+1)))
		transactions = append(transactions, format.Transaction{GTID: one, Commit: start.Add(second * time.Second)})
	}
	chunk := format.Chunk{Number: 1, GTIDs: history, FirstCommit: start, LastCommit: start.Add(2 * time.Second), Until: start.Add(time.Minute)}
	x := format.Index{Timeline: timeline}
	x.Append(chunk)
	base := format.Manifest{ID: "b", GTIDs: mariadbPosition(t, "0-1-1"), Timeline: timeline, ConsistentAt: start.Add(100 * time.Millisecond)}
	c := format.Catalog{Index: &x, Bases: []format.Manifest{base}}.Named()
	reader := format.Reader{
		Headers:      func(format.Span) ([]format.Chunk, error) { return []format.Chunk{chunk}, nil },
		Transactions: func(format.Chunk) ([]format.Transaction, error) { return transactions, nil },
	}
	for millis, want := range map[time.Duration]string{200: "0-1-1", 1000: "0-1-2", 1999: "0-1-2", 2000: "0-1-3", 3000: "0-1-4"} {
		plan, err := c.Plan(reader, "", protocol.Target{Kind: protocol.TargetTime, Time: start.Add(millis * time.Millisecond)})
		if got := format.PositionText(plan.End); err != nil || got != want {
			t.Errorf("at %d ms: got %s (%v), want %s", millis, got, err, want)
		}
	}
}

func TestABackupOfTheOtherFlavorIsRefused(t *testing.T) {
	mysql, mariadb := format.Server{Flavor: "mysql", Version: "9.7.0"}, format.Server{Flavor: "mariadb", Version: "11.8.2"}
	for _, pair := range [][2]format.Server{{mysql, mariadb}, {mariadb, mysql}} {
		err := pair[0].Restores(pair[1])
		if protocol.CauseOf(err) != protocol.CauseIncompatibleServer || !strings.Contains(err.Error(), "spec.flavor "+pair[1].Flavor) {
			t.Errorf("got %v", err)
		}
	}
}
