package judge

import (
	"go/build"
	"strings"
	"testing"
)

func TestTheJudgeSharesNoCodeWithTheCopier(t *testing.T) {
	p, err := build.ImportDir(".", 0)
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range p.Imports {
		if strings.HasPrefix(path, "cnmsql.co/") {
			t.Errorf("the judge imports %s", path)
		}
	}
}
