package wire

import (
	"encoding/binary"
	"fmt"
)

// columnTail is the size of the fixed fields that end a column definition. The collation is the first.
const columnTail = 12

// maxResult limits the result of a query of the proxy's own, in bytes.
const maxResult = 1 << 20

// Value is a field of a text result.
type Value struct {
	Text string
	Null bool
}

// Result is the response to a command of the proxy's own.
type Result struct {
	Response
	Rows [][]Value
	// Collation is the ID in the last column's definition.
	Collation uint16
}

// Query runs a statement. A server's refusal is an *Error.
func (c *Conn) Query(statement string) (Result, error) { return c.Do(Query.With(statement)) }

// Do sends a command and reads its response. A server's refusal is an *Error.
func (c *Conn) Do(command []byte) (Result, error) {
	c.Sequence = 0
	if err := c.Send(command); err != nil {
		return Result{}, err
	}
	r, err := c.receiveResult(command)
	if err == nil && r.Err != nil {
		return r, r.Err
	}
	return r, err
}

// Pipeline runs short statements in one round trip. A server's refusal is in the statement's Result.
func (c *Conn) Pipeline(statements ...string) ([]Result, error) {
	for _, statement := range statements {
		c.Sequence = 0
		if err := c.queue(Query.With(statement)); err != nil {
			return nil, err
		}
	}
	results, err := make([]Result, len(statements)), c.Flush()
	for i := 0; i < len(results) && err == nil; i++ {
		results[i], err = c.receiveResult(Query.With(""))
	}
	return results, err
}

func (c *Conn) receiveResult(command []byte) (Result, error) {
	r := Result{Response: Expect(command, c.Agreed)}
	for size := 0; !r.Done(); {
		payload, err := c.Receive()
		if err != nil {
			return r, err
		}
		if r.stage == columns && len(payload) >= columnTail {
			r.Collation = binary.LittleEndian.Uint16(payload[len(payload)-columnTail:])
		}
		part, err := r.Next(Head{Length: len(payload), Data: payload})
		if err != nil {
			return r, err
		}
		if part != Row {
			continue
		}
		if size += len(payload); size > maxResult {
			return r, fmt.Errorf("%w: a result exceeds %d bytes", ErrTooLarge, maxResult)
		}
		row, err := parseRow(payload)
		if err != nil {
			return r, err
		}
		r.Rows = append(r.Rows, row)
	}
	return r, nil
}

func parseRow(payload []byte) ([]Value, error) {
	d, row := newDecoder(payload), make([]Value, 0, 2)
	for len(d.Rest) > 0 {
		if d.Rest[0] == markNull {
			d.Bytes(1)
			row = append(row, Value{Null: true})
		} else {
			row = append(row, Value{Text: string(d.Bytes(d.Number()))})
		}
	}
	return row, d.check("a row")
}
