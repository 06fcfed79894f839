package logs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"
)

// at is a line written this many milliseconds after a fixed time.
func at(ms int, text string) string {
	return time.Date(2026, 1, 2, 3, 4, 5, ms*1e6, time.UTC).Format(time.RFC3339Nano) + " " + text + "\n"
}

func log(lines ...string) io.ReadCloser {
	return io.NopCloser(strings.NewReader(strings.Join(lines, "")))
}

// merged returns the merged output as one string.
func merged(out *strings.Builder) func(Line) error {
	return func(l Line) error {
		_, err := fmt.Fprintf(out, "%s:%s ", l.Instance, l.Text)
		return err
	}
}

func TestLinesAreInTimestampOrder(t *testing.T) {
	m := NewMerger(0)
	m.Add(t.Context(), "a", log(at(1, "1"), at(5, "5"), at(6, "6")))
	m.Add(t.Context(), "b", log(at(2, "2"), "no time\n", at(3, "3")))
	m.Add(t.Context(), "c", log())
	m.Add(t.Context(), "d", log(at(4, "4")+strings.Repeat("x", 100_000)))
	var out strings.Builder
	var problems []error
	if err := m.Run(t.Context(), nil, merged(&out), func(err error) { problems = append(problems, err) }); err != nil || problems != nil {
		t.Fatal(err, problems)
	}
	if got := strings.ReplaceAll(out.String(), strings.Repeat("x", 100_000), "long"); got != "a:1 b:2 b:no time b:3 d:4 d:long a:5 a:6 " {
		t.Errorf("order: %s", got)
	}
}

func TestTruncatedLogIsReported(t *testing.T) {
	m := NewMerger(0)
	broken := errors.New("connection lost")
	m.Add(t.Context(), "a", io.NopCloser(io.MultiReader(strings.NewReader(at(1, "1")), iotest.ErrReader(broken))))
	m.Add(t.Context(), "b", log(at(2, "2")))
	var out strings.Builder
	var problem error
	if err := m.Run(t.Context(), nil, merged(&out), func(err error) { problem = err }); err != nil || !errors.Is(problem, broken) {
		t.Errorf("%v, reported %v", err, problem)
	}
	if out.String() != "a:1 b:2 " {
		t.Errorf("what came before and beside it: %s", out.String())
	}
}

// Followed logs may stay idle forever, so a line waits only briefly for earlier ones.
func TestFollowedLogsHoldNothingBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithCancel(t.Context())
		m := NewMerger(200 * time.Millisecond)
		quiet, write := io.Pipe()
		m.Add(ctx, "a", quiet)
		more := make(chan func())
		var out strings.Builder
		done := make(chan error)
		go func() { done <- m.Run(ctx, more, merged(&out), func(err error) { t.Error(err) }) }()
		more <- func() { m.Add(ctx, "b", log(at(2, "2"), at(4, "4"))) }
		more <- func() { m.Add(ctx, "c", log(at(3, "3"))) }
		synctest.Wait()
		if out.Len() > 0 {
			t.Errorf("at once: %s", out.String())
		}
		go func() { _, _ = io.WriteString(write, at(1, "1")) }()
		time.Sleep(201 * time.Millisecond)
		synctest.Wait()
		if out.String() != "a:1 b:2 c:3 b:4 " {
			t.Errorf("after a moment: %s", out.String())
		}
		stop()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
}

func TestWriteErrorStopsTheMerge(t *testing.T) {
	m := NewMerger(0)
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	m.Add(ctx, "a", log(at(1, "1")))
	full := errors.New("no space left")
	err := m.Run(ctx, nil, func(Line) error { stop(); return full }, func(error) {})
	if !errors.Is(err, full) {
		t.Error(err)
	}
}
