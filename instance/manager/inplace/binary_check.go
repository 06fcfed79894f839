package inplace

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"sync/atomic"
	"syscall"
	"time"

	"cnmsql.co/operator/instance/server/mysqld"
)

// testTimeout bounds a test run, which takes about 50 ms.
const testTimeout = 30 * time.Second

// faultError is a defect of the binary itself, which another upload would not fix.
type faultError string

func (e faultError) Error() string { return string(e) }

func hashOf(r io.Reader) (string, error) {
	sum := sha256.New()
	if _, err := io.Copy(sum, r); err != nil {
		return "", err
	}
	return hex.EncodeToString(sum.Sum(nil)), nil
}

func hashFile(path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	return hashOf(f)
}

// store writes the binary, and makes it executable only if it has the wanted hash.
func store(dir Directory, binary io.Reader, wanted string) error {
	if err := os.MkdirAll(string(dir), 0o700); err != nil {
		return err
	}
	f, err := os.OpenFile(dir.Binary(), os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	hash, err := hashOf(io.TeeReader(binary, f))
	// Once they are flushed, the kernel can reclaim these pages from the container's memory.
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		return err
	}
	if hash != wanted {
		return fmt.Errorf("its SHA-256 is %.12s, but status.operatorExecutableHash is %.12s", hash, wanted)
	}
	return os.Chmod(dir.Binary(), 0o700)
}

// platform returns the parts of an ELF header that name the format, word size, byte order and machine.
func platform(path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	var header [20]byte
	if _, err := f.ReadAt(header[:], 0); err != nil && !errors.Is(err, io.EOF) {
		return "", err
	}
	return string(header[:6]) + string(header[18:]), nil
}

// check compares the platforms first, because a node may run a foreign binary in an emulator.
func (u *Upgrader) check(ctx context.Context) error {
	own, ownErr := platform("/proc/self/exe")
	uploaded, err := platform(u.o.Dir.Binary())
	if err = errors.Join(ownErr, err); err != nil {
		return err
	}
	if uploaded != own {
		return faultError("it is not an executable for linux/" + runtime.GOARCH)
	}
	return u.testRun(ctx)
}

func (u *Upgrader) testRun(ctx context.Context) error {
	var first atomic.Pointer[string]
	var passed atomic.Bool
	p, err := u.o.Reaper.Start(mysqld.Command{
		Args: append([]string{u.o.Dir.Binary()}, u.o.TestArgs...),
		Output: func(line string) {
			first.CompareAndSwap(nil, &line)
			passed.CompareAndSwap(false, line == u.o.TestOutput)
		},
	})
	if errors.Is(err, syscall.ENOEXEC) {
		return faultError("it is a damaged executable")
	}
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, testTimeout)
	defer cancel()
	exit, err := p.Wait(ctx)
	first.CompareAndSwap(nil, new("no output"))
	switch {
	case errors.Is(err, context.DeadlineExceeded):
		return errors.Join(faultError("its test run did not finish in "+testTimeout.String()), p.Kill())
	case err != nil:
		return errors.Join(err, p.Kill())
	case exit.Signal == syscall.SIGKILL || exit.Signal == syscall.SIGTERM:
		return fmt.Errorf("its test run was stopped by %s", exit)
	case exit.Code != 0:
		return faultError(fmt.Sprintf("its test run ended with %s: %.200s", exit, *first.Load()))
	case !passed.Load():
		return faultError("it is not an instance manager")
	}
	return nil
}
