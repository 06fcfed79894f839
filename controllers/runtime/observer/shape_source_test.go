package observer

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

func TestCutoverStepsCauseAReconcileAndProgressDoesNot(t *testing.T) {
	executed, err := gtid.ParseAny("0-1-7")
	if err != nil {
		t.Fatal(err)
	}
	report := func() *protocol.Report {
		return &protocol.Report{Following: &protocol.Following{
			Source: &protocol.SourceState{}, Problems: []protocol.SourceProblem{{Reason: api.ReasonApplyingBacklog, Message: "7 left"}},
		}}
	}
	for title, c := range map[string]struct {
		change func(*protocol.Following)
		wakes  bool
	}{
		"a completion":        {func(f *protocol.Following) { f.Completed = "a" }, true},
		"a handover":          {func(f *protocol.Following) { f.Source.HandsOver = true }, true},
		"a read-only source":  {func(f *protocol.Following) { f.Source.ReadOnly = true }, true},
		"streaming":           {func(f *protocol.Following) { f.Streaming = true }, true},
		"another reason":      {func(f *protocol.Following) { f.Problems[0].Reason = api.ReasonSourceWritable }, true},
		"a smaller backlog":   {func(f *protocol.Following) { f.Problems[0].Message = "6 left" }, false},
		"the source's commit": {func(f *protocol.Following) { f.Source.Executed = executed }, false},
		"time":                {func(f *protocol.Following) { f.SourceAgeMillis, f.LagMillis = 5, new(int64(5)) }, false},
	} {
		next := report()
		c.change(next.Following)
		if wakes := shapeOf(next) != shapeOf(report()); wakes != c.wakes {
			t.Errorf("%s: wakes %t", title, wakes)
		}
	}
}
