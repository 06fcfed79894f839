package cmd

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"sync"
	"sync/atomic"
	"time"
)

const (
	progressEvery = 10 * time.Second
	// progressFrom is the least input, in bytes, whose progress is reported. A program that feeds the client a few
	// statements at a time gets no reports.
	progressFrom = 1 << 20
)

// loadProgress reports how much of a script has been read. Warnings are written through it, so that lines do not mix.
type loadProgress struct {
	in io.Reader
	// size is 0 unless the input is a regular file.
	size  int64
	read  atomic.Int64
	ended atomic.Bool

	mu  sync.Mutex
	out io.Writer

	done    chan struct{}
	running sync.WaitGroup
}

// startProgress reports to out until stop is called.
func startProgress(in io.Reader, out io.Writer) *loadProgress {
	p := &loadProgress{in: in, out: out, done: make(chan struct{})}
	if file, ok := in.(interface{ Stat() (fs.FileInfo, error) }); ok {
		if info, err := file.Stat(); err == nil && info.Mode().IsRegular() {
			p.size = info.Size()
		}
	}
	p.running.Go(p.run)
	return p
}

func (p *loadProgress) stop() {
	close(p.done)
	p.running.Wait()
}

func (p *loadProgress) Read(b []byte) (int, error) {
	n, err := p.in.Read(b)
	p.read.Add(int64(n))
	p.ended.Store(errors.Is(err, io.EOF))
	return n, err
}

func (p *loadProgress) Write(b []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.out.Write(b)
}

func (p *loadProgress) run() {
	ticker := time.NewTicker(progressEvery)
	defer ticker.Stop()
	for started := time.Now(); ; {
		select {
		case <-p.done:
			return
		case now := <-ticker.C:
			if read := p.read.Load(); read >= progressFrom {
				_, _ = fmt.Fprintf(p, "Sent %s after %s.\n", p.describe(read), now.Sub(started).Round(time.Second))
			}
		}
	}
}

func (p *loadProgress) describe(read int64) string {
	switch {
	case p.ended.Load():
		return fmt.Sprintf("all %d MiB", read>>20)
	case read <= p.size:
		return fmt.Sprintf("%d of %d MiB (%d%%)", read>>20, p.size>>20, 100*read/p.size)
	}
	return fmt.Sprintf("%d MiB", read>>20)
}
