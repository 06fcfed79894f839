package dumpfilter

import (
	"errors"
	"testing"
)

func TestAScriptThatEndsInATransactionWithChangesFails(t *testing.T) {
	for script, want := range map[string]int{
		"SET autocommit=0;\nINSERT INTO t VALUES (1);\n":                                 2,
		"START TRANSACTION;\nSELECT 1;\nUPDATE t SET a=1;\nDELETE FROM t;\nSELECT 1;\n":  3,
		"BEGIN;\nDELETE FROM t;\nquit\n":                                                 2,
		"SET AUTOCOMMIT = OFF;\nDELETE FROM t;\nCOMMIT;\nDELETE FROM u;\n":               4,
		"BEGIN;\nDELETE FROM t;\nCOMMIT;\nDELETE FROM u;\n":                              0,
		"BEGIN;\nDELETE FROM t;\nROLLBACK;\n":                                            0,
		"BEGIN;\nDELETE FROM t;\nCREATE TABLE u (i INT);\n":                              0,
		"SET autocommit=0;\nSELECT * FROM t;\n":                                          0,
		"SET GLOBAL autocommit=0;\nDELETE FROM t;\n":                                     0,
		"SET @old=@@autocommit, @@autocommit=0;\nDELETE FROM t;\nSET autocommit=@old;\n": 0,
	} {
		_, err := passedOn(script)
		open := &Uncommitted{}
		if err != nil && !errors.As(err, &open) || open.Line != want {
			t.Errorf("%q: got %v, want uncommitted changes from line %d", script, err, want)
		}
	}
}
