package framework

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/creack/pty"
)

// Shell is a user's shell at the root of the checkout, with kubectl and the plugin in the PATH and a kubeconfig whose
// namespace is set.
type Shell struct {
	env  []string
	root string
}

// Shell returns a Shell for an existing namespace. Its kubeconfig is a file in dir.
func (e *Environment) Shell(ctx context.Context, namespace, dir string) (*Shell, error) {
	text, err := os.ReadFile(e.Kubeconfig)
	if err != nil {
		return nil, fmt.Errorf("copying the kubeconfig: %w", err)
	}
	file := filepath.Join(dir, "kubeconfig")
	if err := os.WriteFile(file, text, 0o600); err != nil {
		return nil, fmt.Errorf("copying the kubeconfig: %w", err)
	}
	s := &Shell{env: e.environ(file), root: e.Lab.root()}
	_, err = run(ctx, s.env, filepath.Join(e.Bin, "kubectl"), "config", "set-context", "--current", "--namespace="+namespace)
	return s, err
}

// Answer is what the user types when the program prints the prompt Asked.
type Answer struct{ Asked, Type string }

// Typed runs a line of bash on a terminal, and returns the terminal's output. It types the answers in order, each once
// its prompt has appeared. If the program fails, the error is an *exec.ExitError.
func (s *Shell) Typed(ctx context.Context, line string, answers ...Answer) (string, error) {
	c := s.bash(ctx, line)
	terminal, err := pty.StartWithSize(c, &pty.Winsize{Rows: 50, Cols: 160})
	if err != nil {
		return "", fmt.Errorf("%s: %w", line, err)
	}
	defer terminal.Close()
	seen := newScreen()
	go seen.fill(terminal)
	for _, a := range answers {
		err := seen.await(ctx, a.Asked)
		if err == nil {
			_, err = terminal.WriteString(a.Type + "\r")
		}
		if err != nil {
			_ = c.Process.Kill()
			_ = c.Wait()
			return seen.text(), fmt.Errorf("%s: answering %q: %w", line, a.Asked, err)
		}
	}
	err = c.Wait()
	<-seen.whole
	return seen.text(), err
}

// Piped runs a line of bash without a terminal, and returns what it wrote to its output and error output.
func (s *Shell) Piped(ctx context.Context, line, input string) (out, errs string, err error) {
	var o, e strings.Builder
	c := s.bash(ctx, line)
	c.Stdin, c.Stdout, c.Stderr = strings.NewReader(input), &o, &e
	err = c.Run()
	return o.String(), e.String(), err
}

func (s *Shell) bash(ctx context.Context, line string) *exec.Cmd {
	c := exec.CommandContext(ctx, "bash", "-o", "pipefail", "-c", line)
	c.Env, c.Dir = append(os.Environ(), s.env...), s.root
	return c
}

// ExitCode returns the exit code in a Shell's error: 0 for nil, and -1 if the program did not exit by itself.
func ExitCode(err error) int {
	if err == nil {
		return 0
	}
	if exit, is := errors.AsType[*exec.ExitError](err); is {
		return exit.ExitCode()
	}
	return -1
}

// screen is a terminal's output.
type screen struct {
	mu    sync.Mutex
	all   strings.Builder
	from  int // prompts before this offset have been answered
	more  chan struct{}
	whole chan struct{} // closed at the end of the output
}

func newScreen() *screen {
	return &screen{more: make(chan struct{}, 1), whole: make(chan struct{})}
}

// fill reads until the other side is closed, which a terminal reports as an error of its own.
func (s *screen) fill(from io.Reader) {
	defer close(s.whole)
	buffer := make([]byte, 4096)
	for {
		n, err := from.Read(buffer)
		s.mu.Lock()
		s.all.Write(buffer[:n])
		s.mu.Unlock()
		select {
		case s.more <- struct{}{}:
		default:
		}
		if err != nil {
			if !errors.Is(err, io.EOF) && !errors.Is(err, syscall.EIO) {
				fmt.Fprintln(os.Stderr, "reading a terminal:", err)
			}
			return
		}
	}
}

// answerWithin is how long a program may take to print a prompt.
const answerWithin = time.Minute

func (s *screen) await(ctx context.Context, words string) error {
	ctx, cancel := context.WithTimeout(ctx, answerWithin)
	defer cancel()
	for ended := false; ; {
		s.mu.Lock()
		if n := strings.Index(s.all.String()[s.from:], words); n >= 0 {
			s.from += n + len(words)
			s.mu.Unlock()
			return nil
		}
		s.mu.Unlock()
		if ended {
			return fmt.Errorf("exited without asking %q; it wrote:\n%s", words, s.text())
		}
		select {
		case <-s.more:
		case <-s.whole:
			ended = true
		case <-ctx.Done():
			return fmt.Errorf("did not ask %q within %s; it wrote:\n%s", words, answerWithin, s.text())
		}
	}
}

// text returns the output with plain newlines.
func (s *screen) text() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return strings.ReplaceAll(s.all.String(), "\r\n", "\n")
}
