package protocol

import (
	"encoding/json"
	"errors"
)

// errReadOnlyMissing is returned for a report that omits the read-only fields.
var errReadOnlyMissing = errors.New("the report does not state whether the server is read-only")

// ParseReport parses an instance's report. A report without readOnly or superReadOnly is an error, because their zero
// values describe a writable server.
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
		return nil, errReadOnlyMissing
	}
	m.MySQL.ReadOnly, m.MySQL.SuperReadOnly = *m.ReadOnly, *m.SuperReadOnly
	r.MySQL = &m.MySQL
	return &r, nil
}
