// Package progress shows the steps of make test and make demo: one line for each result, and what is running. A terminal
// shows that in a live line, and other output gets a line before it has been silent for a minute. Details go to a log.
//
// It imports only the standard library, because it runs while the modules are downloaded and compiled.
package progress

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"
	"time"
)

// Terminal controls. A live line that wrapped could not be erased.
const (
	eraseLine = "\r\x1b[K"
	wrapOff   = "\x1b[?7l"
	wrapOn    = "\x1b[?7h"
)

// maxSilence is how long output other than a terminal may get no line while a step runs.
const maxSilence = 50 * time.Second

// Display prints steps, which may run in parallel.
type Display struct {
	out, log io.Writer
	live     bool

	mu      sync.Mutex
	running []*step
	// silentSince is the time of the last line, or of the start of the only running step.
	silentSince time.Time
}

type step struct {
	title string
	begin time.Time
}

// New returns a display that prints to out. Everything that it prints is also logged.
func New(out, log *os.File) *Display {
	info, err := out.Stat()
	terminal := err == nil && info.Mode()&os.ModeCharDevice != 0
	return &Display{out: out, log: log, live: terminal && os.Getenv("TERM") != "dumb"} //nolint:forbidigo // describes out
}

// Step runs do, and prints a line with its outcome, its duration and the result that it returns, which may be empty.
func (d *Display) Step(title string, do func() (result string, err error)) error {
	d.Log(title)
	s := &step{title, time.Now()}
	hide := d.show(s)
	result, err := do()
	hide()
	outcome := "ok"
	if err != nil {
		outcome, err = "FAILED", fmt.Errorf("%s: %w", title, err)
	}
	if errors.Is(err, context.Canceled) {
		outcome = "stopped"
	}
	if result != "" {
		title += " -> " + result
	}
	d.Print(line(outcome, s.begin, title))
	return err
}

// TitleColumn is the number of characters before a step's title.
const TitleColumn = 15

func line(outcome string, begin time.Time, text string) string {
	return fmt.Sprintf("%-7s%4.0f s  %s", outcome, time.Since(begin).Seconds(), text)
}

// Print prints a text and a newline.
func (d *Display) Print(text string) {
	d.Log(text)
	d.update(func() { d.writeLine(text) })
}

// writeLine prints a line. The caller holds the lock.
func (d *Display) writeLine(text string) {
	_, _ = fmt.Fprintln(d.out, text)
	d.silentSince = time.Now()
}

// Log writes a text only to the log.
func (d *Display) Log(text string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	_, _ = fmt.Fprintln(d.log, time.Now().Format("15:04:05.0"), strings.TrimRight(text, "\n"))
}

// show keeps a step in the live line until hide is called.
func (d *Display) show(s *step) (hide func()) {
	d.update(func() {
		if len(d.running) == 0 {
			d.silentSince = s.begin
		}
		d.running = append(d.running, s)
	})
	done := make(chan struct{})
	go func() {
		for tick := time.Tick(time.Second); ; {
			select {
			case <-tick:
				d.update(func() {})
			case <-done:
				return
			}
		}
	}()
	return func() {
		done <- struct{}{}
		d.update(func() { d.running = slices.DeleteFunc(d.running, func(other *step) bool { return other == s }) })
	}
}

// update erases the live line, calls change, and shows what is running.
func (d *Display) update(change func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.live {
		_, _ = io.WriteString(d.out, eraseLine)
	}
	change()
	switch {
	case len(d.running) == 0:
	case d.live:
		_, _ = io.WriteString(d.out, wrapOff+d.runningLine()+wrapOn)
	case time.Since(d.silentSince) >= maxSilence:
		d.writeLine(d.runningLine())
	}
}

// runningLine returns the titles of the running steps, and the age of the oldest.
func (d *Display) runningLine() string {
	var titles []string
	for _, s := range d.running {
		titles = append(titles, s.title)
	}
	return line("...", d.running[0].begin, strings.Join(titles, " | "))
}
