// Command kubectl-cnmsql is the kubectl plugin: put it into the PATH and call `kubectl cnmsql`.
package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/signal"
	"runtime"
	"strings"
	"syscall"
	"time"

	"golang.org/x/term"
	// Authentication plugins for managed Kubernetes services.
	_ "k8s.io/client-go/plugin/pkg/client/auth"

	"cnmsql.co/operator/cmd/internal/program"
	"cnmsql.co/operator/internal/text/termtext"
	"cnmsql.co/operator/plugin/cmd"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), interrupts()...)
	err := cmd.New(cmd.Options{
		Version: program.Version(), Out: os.Stdout, Err: os.Stderr, In: cmd.Typed(ctx, os.Stdin), Now: time.Now, Getenv: os.Getenv,
		Size: func() (columns, rows int) { return size(os.Stdout) }, Terminal: terminal(os.Stdin),
		Color: terminal(os.Stdout) && os.Getenv("NO_COLOR") == "" && os.Getenv("TERM") != "dumb", ASCII: !unicode(),
	}).ExecuteContext(ctx)
	stop()
	if err != nil && !cmd.Told(err) {
		_, _ = fmt.Fprintln(termtext.NewWriter(os.Stderr), "error:", err)
	}
	os.Exit(cmd.ExitCode(err))
}

// interrupts returns the signals that end a command. A closed terminal is one, except under nohup.
func interrupts() []os.Signal {
	if signal.Ignored(syscall.SIGHUP) {
		return []os.Signal{os.Interrupt, syscall.SIGTERM}
	}
	return []os.Signal{os.Interrupt, syscall.SIGTERM, syscall.SIGHUP}
}

func terminal(f *os.File) bool {
	return term.IsTerminal(int(f.Fd())) // #nosec G115 -- a small number
}

// size returns a terminal's columns and rows, or 0 if f is not a terminal.
func size(f *os.File) (columns, rows int) {
	columns, rows, err := term.GetSize(int(f.Fd())) // #nosec G115 -- a small number
	if err != nil {
		return 0, 0
	}
	return columns, rows
}

// unicode reports whether the locale uses UTF-8. By convention, the first of these variables that is set decides.
func unicode() bool {
	locale := cmp.Or(os.Getenv("LC_ALL"), os.Getenv("LC_CTYPE"), os.Getenv("LANG"))
	return runtime.GOOS == "windows" || strings.Contains(strings.ToLower(strings.ReplaceAll(locale, "-", "")), "utf8")
}
