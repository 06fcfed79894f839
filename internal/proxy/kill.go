package proxy

import (
	"encoding/binary"
	"fmt"

	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/proxy/wire"
)

// doNothing gets the client the server's own OK for a KILL that the proxy has carried out.
const doNothing = "DO 0"

const computedKill = "connection IDs have changed in a switchover; send KILL by itself and with a number"

func killDenied(why string) *wire.Error {
	return &wire.Error{Code: errno.KillDenied, State: "HY000", Message: "cnmsql proxy: " + why}
}

// translateKill returns what to send for a text with a KILL statement, or a refusal.
func (s *session) translateKill(text string) (string, *wire.Error) {
	if s.history.mariaDB {
		text = softenKill(s.history.mode(), text)
	}
	k, understood := parseKill(s.history.mode(), text)
	if !understood && s.proxy.directory.anyMoved() {
		return "", killDenied(computedKill)
	}
	if !understood || k.ID == 0 {
		return text, nil
	}
	id, done, refusal := s.proxy.directory.kill(k, s.login.User)
	if done {
		return doNothing, nil
	}
	return fmt.Sprintf("%s %d %s", k.Before, id, k.After), refusal
}

// boundKill returns the text of a prepared KILL with the value of its parameter, or "" if either is unknown.
func (s *session) boundKill(st *statement, h wire.Head) string {
	if st.command == nil || st.parameters > 1 || !h.Whole() {
		return ""
	}
	text := string(st.command[1:])
	if st.parameters == 0 {
		return text
	}
	id, known := st.takeNumber(h.Data)
	r := s.history.mode().Reader(text)
	if !known || !r.SkipPast("?") {
		return ""
	}
	return fmt.Sprintf("%s %d %s", text[:r.Taken-1], id, text[r.Taken:])
}

// killProcess relays a COM_PROCESS_KILL.
func (s *session) killProcess(h wire.Head) error {
	if h.Length != idEnd {
		return fmt.Errorf("%w: COM_PROCESS_KILL needs a connection ID", wire.ErrMalformed)
	}
	id, done, refusal := s.proxy.directory.kill(killStatement{ID: binary.LittleEndian.Uint32(h.Data[1:])}, s.login.User)
	if refusal != nil {
		return s.refuse(refusal)
	}
	payload := binary.LittleEndian.AppendUint32(wire.ProcessKill.With(""), id)
	switch {
	case done:
		payload = wire.Query.With(doNothing)
	case s.history.mariaDB:
		payload = wire.Query.With(flavor.MariaDB.KillSoftly(int64(id)))
	}
	_, err := s.exchange(h, replaceWith(h, payload))
	return err
}
