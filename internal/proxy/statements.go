package proxy

import (
	"encoding/binary"
	"math"
	"slices"

	"golang.org/x/sync/semaphore"

	"cnmsql.co/operator/internal/proxy/closing"
	"cnmsql.co/operator/internal/proxy/wire"
)

const (
	// maxStatementBytes limits the prepared text that all sessions keep. Further statements work, but cannot move.
	maxStatementBytes = 32 << 20
	// lastPrepared is MariaDB's ID for the statement that was prepared last.
	lastPrepared = math.MaxUint32
	// idEnd is the offset after the ID in a command.
	idEnd = 5
	// nullBitmap is the offset at which the parameters of a COM_STMT_EXECUTE begin.
	nullBitmap = 10
)

// statement is a statement of the binary protocol.
type statement struct {
	// id is the client's. serverID is 0 if the current server has refused the statement.
	id, serverID uint32
	// command is the COM_STMT_PREPARE, or nil if it was too large to keep.
	command    []byte
	facts      statementFacts
	scope      scope
	parameters int
	// types are those that the client bound last, and bound is whether the current server has them.
	types []byte
	bound bool
	// cursor and longData are whether the server holds rows or parameters for it.
	cursor, longData bool
}

// statements are a session's prepared statements, under IDs that outlast a move.
type statements struct {
	budget *semaphore.Weighted
	byID   map[uint32]*statement
	issued uint32
	// last is what lastPrepared stands for, or 0.
	last uint32
}

func (ss *statements) nextID() uint32 {
	ss.issued++
	for ss.issued == 0 || ss.issued == lastPrepared || ss.byID[ss.issued] != nil {
		ss.issued++
	}
	return ss.issued
}

// add registers a statement under the ID that was issued last.
func (ss *statements) add(st *statement) {
	if ss.byID == nil {
		ss.byID = map[uint32]*statement{}
	}
	st.id, ss.byID[ss.issued] = ss.issued, st
}

// find returns the statement that a command names, or nil.
func (ss *statements) find(h wire.Head) *statement {
	if h.Length < idEnd {
		return nil
	}
	id := binary.LittleEndian.Uint32(h.Data[1:])
	if id == lastPrepared {
		id = ss.last
	}
	return ss.byID[id]
}

// translate is find, and puts the server's ID into the command. An unknown ID becomes one that no server issues.
func (ss *statements) translate(h wire.Head) *statement {
	st := ss.find(h)
	if st != nil {
		binary.LittleEndian.PutUint32(h.Data[1:], st.serverID)
	} else {
		clear(h.Data[1:min(h.Length, idEnd)])
	}
	return st
}

func (ss *statements) remove(st *statement) {
	ss.budget.Release(int64(cap(st.command)))
	delete(ss.byID, st.id)
}

func (ss *statements) clear() {
	for _, st := range ss.byID {
		ss.remove(st)
	}
}

func (ss *statements) busy() bool {
	for _, st := range ss.byID {
		if st.cursor || st.longData {
			return true
		}
	}
	return false
}

func (ss *statements) checkMovable(current scope) error {
	for _, st := range ss.byID {
		if st.command == nil {
			return closing.Because(closing.PreparedStatement, "a prepared statement was too large to keep")
		}
		if st.scope != current {
			return closing.Because(closing.PreparedStatement, "a statement was prepared under another schema, sql_mode, time zone or character set")
		}
	}
	return nil
}

// prepareAgain tolerates a refusal, because a driver's cache may hold a statement whose table is long gone.
func (ss *statements) prepareAgain(server *wire.Conn) error {
	for _, st := range ss.byID {
		r, err := server.Do(st.command)
		if err != nil && r.Err == nil {
			return err
		}
		if st.serverID, st.bound = r.StatementID, false; r.Parameters != st.parameters {
			st.serverID = 0
		}
	}
	return nil
}

// binding returns the Edit of a COM_STMT_EXECUTE. A client may send the parameter types only once, so they are kept
// for the next server.
func (st *statement) binding() wire.Edit {
	if st.parameters == 0 {
		return wire.Edit{}
	}
	hasTypes := nullBitmap + (st.parameters+7)/8
	types := hasTypes + 1
	return wire.Edit{Prefix: types + 2*st.parameters, Replace: func(prefix []byte) []byte {
		switch {
		case len(prefix) < types: // the server refuses it
		case prefix[hasTypes] != 0:
			st.types, st.bound = prefix[types:], true
		case !st.bound && st.types != nil:
			prefix[hasTypes], st.bound = 1, true
			return slices.Insert(prefix, types, st.types...)
		}
		return prefix
	}}
}

// takeNumber returns the only parameter of a COM_STMT_EXECUTE, if that is a number. It keeps the parameter's type for a
// later execution, because the server may not get this one.
func (st *statement) takeNumber(command []byte) (n uint32, ok bool) {
	const hasTypes, typeSize = nullBitmap + 1, 2
	if len(command) <= hasTypes {
		return 0, false
	}
	value := command[hasTypes+1:]
	if command[hasTypes] != 0 {
		if len(value) < typeSize {
			return 0, false
		}
		st.types, st.bound, value = slices.Clone(value[:typeSize]), false, value[typeSize:]
	}
	if null := command[nullBitmap]&1 != 0; null || st.longData || len(st.types) != typeSize {
		return 0, false
	}
	return wire.ParseUint32(st.types[0], st.types[1], value)
}
