package judge

import (
	"slices"
	"testing"
)

// steadily are the writes of a probe from one time to another.
func steadily(instance string, from, to float64) (writes []Write) {
	for now := from; now < to; now += 0.025 {
		writes = append(writes, write(instance, now, now+0.005))
	}
	return writes
}

func TestGroupMembersMayCommitOneAfterTheOther(t *testing.T) {
	for name, writes := range map[string][]Write{
		"no writes":                 nil,
		"one primary":               steadily("a", 0, 2),
		"a switchover":              slices.Concat(steadily("a", 0, 1), steadily("b", 1.01, 2)),
		"a withdrawn switchover":    slices.Concat(steadily("a", 0, 1), steadily("b", 1.1, 1.2), steadily("a", 1.3, 2)),
		"a late acknowledgement":    slices.Concat(steadily("a", 0, 1), []Write{write("a", 1, 9)}, steadily("b", 1.1, 10)),
		"a write waits for backlog": slices.Concat(steadily("a", 0, 1), []Write{write("b", 0.5, 1.1)}, steadily("b", 1.1, 2)),
	} {
		if got := GroupWriters(writes); len(got) > 0 {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

func TestOneCommitOfAFormerGroupPrimaryIsAClash(t *testing.T) {
	stray := write("a", 3.01, 3.015)
	got := GroupWriters(slices.Concat(steadily("a", 0, 1), steadily("b", 2, 4), []Write{stray}))
	if len(got) != 1 || got[0].Write != stray || got[0].Why != "a committed between two commits of b that are at most 30ms apart" {
		t.Errorf("%+v", got)
	}
}

func TestTwoGroupsThatCommitTogetherClashFromTheStart(t *testing.T) {
	got := GroupWriters(slices.Concat(steadily("b", 2.01, 4), steadily("a", 0, 3)))
	if len(got) < 70 || got[0].Write.Sent.After(at(2.02)) || Overlap(got) == 0 {
		t.Errorf("%d clashes: %+v", len(got), got)
	}
}
