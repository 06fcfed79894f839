package protocol

import (
	"slices"
	"strings"
	"testing"
)

func TestVolumeStaysFullUntilEnoughSpaceIsFree(t *testing.T) {
	var before []Volume
	for n, step := range []struct {
		available uint64
		full      bool
	}{
		{500 << 20, false}, {fullBelow, false}, {fullBelow - 1, true}, {fullBelow, true}, {freeAgainAbove - 1, true}, {freeAgainAbove, false},
		{fullBelow, false}, {0, true},
	} {
		before = JudgeVolumes([]Volume{{Name: VolumeData, SizeBytes: 1 << 30, AvailableBytes: step.available}}, before)
		if before[0].Full != step.full {
			t.Errorf("step %d: %+v", n, before[0])
		}
	}
}

func TestADiskFailsAfterSomeErrorsAndRecoversAfterManyWrites(t *testing.T) {
	var now []Volume
	read := func(errors string) (fails string) {
		for _, e := range errors {
			v := Volume{Name: VolumeData, SizeBytes: 1 << 30, AvailableBytes: 1 << 29}
			if e == 'x' {
				v.Error = "input/output error"
			}
			now = JudgeVolumes([]Volume{v}, now)
		}
		return now[0].Error
	}
	for n, step := range []struct {
		errors string
		fails  bool
	}{
		{"....x....x", false}, {"......", false}, {"xx", false}, {"x", true}, {".", true}, {"...........", false}, {"xxxx..x..x..x", true}, {strings.Repeat(".", strikesUp), false},
	} {
		if got := read(step.errors); (got != "") != step.fails {
			t.Errorf("step %d, %s: %q", n, step.errors, got)
		}
	}
}

func TestUnwritableVolumeIsReported(t *testing.T) {
	for _, tc := range []struct {
		list []Volume
		want string
	}{
		{nil, ""},
		{[]Volume{{Name: VolumeData}, {Name: VolumeBinlog}}, ""},
		{[]Volume{{Name: VolumeData}, {Name: VolumeBinlog, Full: true}}, "its binlog volume is full"},
		{[]Volume{{Name: VolumeData, ReadOnly: true, Full: true}}, "its data volume is read-only"},
		{[]Volume{{Name: VolumeData}, {Name: VolumeBinlog, Hangs: true}}, "its binlog volume does not answer"},
		{[]Volume{{Name: VolumeData, Error: "input/output error"}}, "its data volume fails: input/output error"},
	} {
		if got := (&Report{Volumes: tc.list}).NoRoom(); got != tc.want {
			t.Errorf("%+v: %q, want %q", tc.list, got, tc.want)
		}
	}
	if why := (*Report)(nil).NoRoom(); why != "" {
		t.Error(why)
	}
}

// Otherwise every write of the server would change the report and wake the operator.
func TestCoarseVolumesIgnoreUsage(t *testing.T) {
	at := func(available uint64, full bool) []Volume {
		return CoarseVolumes([]Volume{{Name: VolumeData, SizeBytes: 1 << 30, AvailableBytes: available, Full: full}})
	}
	if !slices.Equal(at(500<<20, false), at(2<<20, false)) || slices.Equal(at(0, true), at(2<<20, false)) {
		t.Errorf("%+v, %+v, %+v", at(500<<20, false), at(2<<20, false), at(0, true))
	}
}
