package protocol

import (
	"encoding/json"
	"errors"
)

// errUnsaid is of a report that leaves out by what a server is taken for writable.
var errUnsaid = errors.New("the report does not state whether the server is read-only")

// ParseReport reads a report as an instance sent it. One that leaves out readOnly or superReadOnly is an error: absent, they
// would read as those of a server that takes writes.
func ParseReport(raw []byte) (*Report, error) {
	var said struct {
		Report
		MySQL *struct {
			MySQL
			ReadOnly      *bool `json:"readOnly"`
			SuperReadOnly *bool `json:"superReadOnly"`
		} `json:"mysql"`
	}
	if err := json.Unmarshal(raw, &said); err != nil {
		return nil, err
	}
	r, m := said.Report, said.MySQL
	if m == nil {
		return &r, nil
	}
	if m.ReadOnly == nil || m.SuperReadOnly == nil {
		return nil, errUnsaid
	}
	m.MySQL.ReadOnly, m.MySQL.SuperReadOnly = *m.ReadOnly, *m.SuperReadOnly
	r.MySQL = &m.MySQL
	return &r, nil
}
