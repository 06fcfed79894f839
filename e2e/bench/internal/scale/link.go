package scale

import (
	"context"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

// link is a TCP relay that adds latency to each round trip without limiting the throughput. It needs no netem.
type link struct {
	dial func(context.Context) (net.Conn, error)
	// latency is a time.Duration. sent counts the bytes that have reached the server.
	latency, sent atomic.Int64
	// paused holds all requests back while it is locked.
	paused sync.RWMutex
}

// packet is a part of a request on its way.
type packet struct {
	data [64 << 10]byte
	size int
	due  time.Time
}

// packetsInFlight is a connection's window.
const packetsInFlight = 1024

var packets = sync.Pool{New: func() any { return new(packet) }}

// serve relays the listener's connections until ctx ends.
func (l *link) serve(ctx context.Context, listener net.Listener) {
	context.AfterFunc(ctx, func() { _ = listener.Close() })
	for {
		conn, err := listener.Accept()
		if err != nil {
			return
		}
		go l.relay(ctx, conn)
	}
}

func (l *link) relay(ctx context.Context, from net.Conn) {
	defer func() { _ = from.Close() }()
	to, err := l.dial(ctx)
	if err != nil {
		return
	}
	inFlight := make(chan *packet, packetsInFlight)
	go l.receive(from, inFlight)
	go l.deliver(inFlight, to)
	_, _ = io.Copy(from, to)
}

func (l *link) receive(from io.Reader, inFlight chan<- *packet) {
	defer close(inFlight)
	for err := error(nil); err == nil; {
		p, _ := packets.Get().(*packet)
		p.size, err = from.Read(p.data[:])
		p.due = time.Now().Add(time.Duration(l.latency.Load()))
		inFlight <- p
	}
}

func (l *link) deliver(inFlight <-chan *packet, to io.WriteCloser) {
	for p := range inFlight {
		time.Sleep(time.Until(p.due))
		l.paused.RLock()
		n, _ := to.Write(p.data[:p.size]) // relay notices a broken connection
		l.sent.Add(int64(n))
		l.paused.RUnlock()
		packets.Put(p)
	}
	_ = to.Close()
}

// awaitSent waits until the server has received a total of bytes.
func (l *link) awaitSent(ctx context.Context, total int64) (err error) {
	for err == nil && l.sent.Load() < total {
		err = pass(ctx, 5*time.Millisecond)
	}
	return err
}
