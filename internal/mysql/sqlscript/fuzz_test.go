package sqlscript

import (
	"bytes"
	"errors"
	"io"
	"strings"
	"testing"
)

func FuzzStatementsCoverTheScript(f *testing.F) {
	f.Add("SELECT ';'; -- a\nDELIMITER //\n/*!50003 DO 1; */ //\n")
	f.Fuzz(func(t *testing.T, text string) {
		var all []byte
		for s := NewScanner(strings.NewReader(text)); ; {
			statement, err := s.Next()
			if err != nil {
				if errors.Is(err, io.EOF) && string(all) != text {
					t.Fatalf("got %+v", string(all))
				}
				return
			}
			if all = append(all, statement.Raw...); len(all) > len(text) || !bytes.Contains(statement.Raw, statement.SQL) {
				t.Fatalf("got %+v", statement)
			}
		}
	})
}
