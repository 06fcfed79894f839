package report

import (
	"encoding/xml"
	"math"
	"slices"
	"strings"
	"testing"
	"time"
)

var setup = Setup{"mysql:9.7", "real disk"}

func commits(side Side, rate float64) Run { return Run{Cell: Cell{setup, WriteOnly, side}, Rate: rate} }

func stopped(m Measure, seconds float64) Run {
	return Run{Cell: Cell{setup, m, Ours}, Gap: time.Duration(seconds * float64(time.Second))}
}

func lagging(slope, rate float64) Run {
	return Run{Cell: Cell{setup, Lag, Ours}, Slope: slope, Rate: rate, Offered: 700}
}

func failed(r Run) Run { return Run{Cell: r.Cell, Failure: "lost"} }

func TestTargetsAreJudgedByMedians(t *testing.T) {
	elsewhere := commits(Plain, 1000)
	elsewhere.Disk = "slow"
	for name, c := range map[string]struct {
		measure Measure
		runs    Runs
		value   float64
		outcome outcome
		failed  int
	}{
		"rate at the limit":  {WriteOnly, Runs{commits(Ours, 10), commits(Ours, 900), commits(Ours, 950), commits(Plain, 1000)}, 0.9, met, 0},
		"rate below it":      {WriteOnly, Runs{commits(Ours, 880), commits(Ours, 900), commits(Plain, 1000)}, 0.89, missed, 0},
		"other disk":         {WriteOnly, Runs{commits(Ours, 900), elsewhere}, 0, notMeasured, 0},
		"failed baseline":    {WriteOnly, Runs{commits(Ours, 900), failed(commits(Plain, 0))}, 0, notMeasured, 1},
		"flat lag":           {Lag, Runs{lagging(0, 690)}, 0, met, 0},
		"growing lag":        {Lag, Runs{lagging(0.1, 690)}, 0.1, missed, 0},
		"flat without load":  {Lag, Runs{lagging(0, 500)}, 0, underloaded, 0},
		"failed lag":         {Lag, Runs{failed(lagging(0, 0))}, 0, notMeasured, 1},
		"loaded switchover":  {SwitchoverLoaded, Runs{stopped(Switchover, 1), stopped(SwitchoverLoaded, 1.6)}, 1.6, missed, 0},
		"lagging switchover": {SwitchoverBehind, Runs{stopped(Switchover, 1), stopped(SwitchoverBehind, 1.6)}, 1.6, met, 0},
		"one failed kill":    {KillLoaded, Runs{stopped(Kill, 2), stopped(KillLoaded, 3), failed(stopped(KillLoaded, 0))}, 1.5, met, 1},
	} {
		target := targets[slices.IndexFunc(targets, func(t target) bool { return t.measure == c.measure })]
		if v := target.judge(c.runs, setup); math.Abs(v.value-c.value) > 1e-9 || v.outcome != c.outcome || v.failed != c.failed {
			t.Errorf("%s: got %+v, want %v, %s, %d failed", name, v, c.value, c.outcome, c.failed)
		}
	}
}

func TestSlopeFollowsGrowthAndIgnoresAStall(t *testing.T) {
	var growing, stalled []Sample
	for at := time.Duration(0); at < 10*time.Second; at += 100 * time.Millisecond {
		growing = append(growing, Sample{at, (at / 4).Truncate(100 * time.Millisecond)})
		stalled = append(stalled, Sample{at, max(0, at-9*time.Second)})
	}
	if got := Slope(growing); math.Abs(got-0.25) > 0.01 {
		t.Errorf("growing lag has slope %v, want 0.25", got)
	}
	if got := Slope(stalled); got != 0 {
		t.Errorf("a stall in the last second has slope %v", got)
	}
}

func TestMarkdownHasTheMediansAndEveryTarget(t *testing.T) {
	got := Runs{commits(Ours, 950), commits(Plain, 1000), failed(stopped(Kill, 0))}.Markdown()
	for _, row := range []string{
		"| mysql:9.7, real disk | oltp_write_only | plain | 1000 | 0.0 | 0.0 | 0% | 1 |\n",
		"| mysql:9.7, real disk | oltp_write_only | 950/s | 1000/s | 0.95 | >= 0.9 | met |\n",
		"| mysql:9.7, real disk | kill under load |  |  |  | <= 1.5 | not measured; 1 failed |\n",
	} {
		if !strings.Contains(got, row) {
			t.Errorf("no row %q in\n%s", row, got)
		}
	}
}

func TestChartHasABarToScaleForEachSide(t *testing.T) {
	if got := (Runs{failed(commits(Ours, 0))}).Chart(); got != "" {
		t.Errorf("a chart without rates: %s", got)
	}
	var svg struct {
		Rects []struct {
			Y     int     `xml:"y,attr"`
			Width float64 `xml:"width,attr"`
			Fill  string  `xml:"fill,attr"`
		} `xml:"rect"`
	}
	if err := xml.Unmarshal([]byte(Runs{commits(Ours, 950), commits(Plain, 500)}.Chart()), &svg); err != nil {
		t.Fatal(err)
	}
	widths := map[string]float64{}
	for _, r := range svg.Rects {
		if r.Y >= plotTop {
			widths[r.Fill] = r.Width
		}
	}
	if len(widths) != 2 || widths[colors[Ours]] != 0.95*plotWidth || widths[colors[Plain]] != 0.5*plotWidth {
		t.Errorf("bars on an axis to 1000: %v", widths)
	}
}

func TestDurableSidesHaveTargetsOnlyWhereTheyRan(t *testing.T) {
	runs := Runs{commits(Ours, 930), commits(Plain, 1000)}
	if got := runs.Markdown(); strings.Contains(got, string(PlainDurable)) {
		t.Errorf("a target without its side:\n%s", got)
	}
	const row = "| oltp_write_only (plain, durable) | 930/s | 1000/s | 0.93 | >= 0.95 | missed |"
	if got := append(runs, commits(PlainDurable, 1000)).Markdown(); !strings.Contains(got, row) {
		t.Errorf("no row %q in\n%s", row, got)
	}
}

func TestStartupsAreComparedByMedians(t *testing.T) {
	run := func(ready time.Duration) Startup {
		return Startup{Ready: ready, Stages: map[string]time.Duration{"promoted": ready / 4, "cloned": ready / 2}, Steal: ready.Seconds() / 1000}
	}
	ours := []Startup{run(20 * time.Second), run(90 * time.Second), run(24 * time.Second)}
	for want, baseline := range map[string][]Startup{
		"| 24.0 | 9% | 40.0 | 4% | 0.60 | <= 0.7 | met |":    {run(40 * time.Second)},
		"| 24.0 | 9% | 30.0 | 3% | 0.80 | <= 0.7 | missed |": {run(30 * time.Second)},
		"| promoted | 6.0 |  |\n| cloned | 12.0 |  |":        nil,
	} {
		if got := CompareStartups(ours, baseline); !strings.Contains(got, want) {
			t.Errorf("no %q in\n%s", want, got)
		}
	}
}
