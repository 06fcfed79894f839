package proxy

import (
	"encoding/binary"
	"time"

	"cnmsql.co/operator/internal/proxy/wire"
)

// exchange relays a command and its response. No other code sends a client's statement to a server.
func (s *session) exchange(h wire.Head, edit wire.Edit) (wire.Response, error) {
	r := wire.Expect(h.Data, s.server.Agreed)
	if !r.Done() {
		s.turn = awaitsReply
	}
	if err := s.send(edit); err != nil {
		return r, err
	}
	s.turn, s.running = expectsNothing, true
	for !r.Done() {
		if err := s.relayPart(&r); err != nil {
			return r, err
		}
	}
	s.running = false
	s.history.responded(&r, time.Now())
	return r, s.client.Flush()
}

// send relays one packet of the client.
func (s *session) send(edit wire.Edit) error {
	err := s.client.Relay(s.server.Conn, edit)
	if err == nil {
		err = s.server.Flush()
	}
	if err != nil && failedOn(s.server.Conn, err) { // for example beyond max_allowed_packet
		return s.relayLastError()
	}
	return err
}

func (s *session) relayPart(r *wire.Response) error {
	h, err := s.server.Peek()
	if err != nil {
		return err
	}
	part, err := r.Next(h)
	if err != nil {
		return err
	}
	if part == wire.Prepared {
		binary.LittleEndian.PutUint32(h.Data[1:], s.statements.nextID())
	}
	if err := s.server.Relay(s.client, wire.Edit{}); err != nil || part != wire.Upload {
		return err
	}
	return s.upload()
}

// upload relays the file of a LOAD DATA LOCAL.
func (s *session) upload() error {
	if err := s.client.Flush(); err != nil {
		return err
	}
	for {
		// Between packets, the session's own net_read_timeout applies.
		if s.server.hungUp.Load() {
			return s.relayLastError()
		}
		if arrived, err := s.waiter.await(s.client, time.Time{}); err != nil {
			return err
		} else if !arrived {
			continue
		}
		h, err := s.client.Peek()
		if err != nil {
			return err
		}
		if err := s.send(wire.Edit{}); err != nil || h.Length == 0 {
			return err
		}
	}
}
