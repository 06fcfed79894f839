package main

import (
	"slices"
	"strings"
	"testing"

	"cnmsql.co/operator/e2e/internal/progress"
)

var (
	debian        = platform{linux: true, amd64: true, debian: true}
	fixtureLayers = []layer{
		{
			step: step{name: "a", make: "tests PACKAGE=./a"}, title: "first", background: true,
			needs: []progress.Target{{Title: "install", Args: "plain NAME=install"}},
		},
		{step: step{name: "sim", make: "plain NAME=sim", plain: true}, title: "second", background: true},
		{title: "third", unavailable: "use Linux", needs: []progress.Target{{Args: "plain NAME=unneeded"}}},
	}
)

func TestMakeTestReportsWhatItDidNotRun(t *testing.T) {
	enterFixture(t)
	expect(t, "quick", passed, "install one more sim", "needs the other flavor (1)", "third: use Linux", "\n2 passed, 0 failed, 1 skipped\n")
}

func TestMakeTestContinuesAfterAFailureAndKeepsNoResult(t *testing.T) {
	enterFixture(t)
	expect(t, "FAULT=fail quick", failed, "install one more sim", "wrong", "dist/test/a.log", "\n1 passed, 1 failed, 1 skipped\n")
	expect(t, "FLAGS=-run=Nothing quick", failed, "install sim", "no test ran")
}

func TestTheMessagesOfAFailedTestFollowItsVerdict(t *testing.T) {
	const verdict, message = "--- FAIL: TestOne (1.00s)\n", "    a_test.go:7: wrong\n"
	p := packageRun{running: map[string][]string{"TestOne": {"=== RUN   TestOne\n", "=== CONT  TestOne\n", message, verdict}}}
	if _, text := p.handle(event{subject: subject{Test: "TestOne"}, Action: actionFail}); text != verdict+message {
		t.Errorf("printed %q", text)
	}
}

func TestEachPlatformRunsWhatItCan(t *testing.T) {
	for name, c := range map[string]struct {
		platform    platform
		want        string
		unavailable int
	}{
		"Debian": {debian, "test-mysql; test-envtest; test-unit OTHER_LAYERS=mysql,envtest; test-sim; test-alerts", 0},
		"another Linux with micromamba": {
			platform{linux: true, amd64: true, micromamba: true},
			"test-mysql MYSQL_VERSION=8.4; test-envtest; test-unit OTHER_LAYERS=mysql,envtest; test-sim", 1,
		},
		"another Linux":      {platform{linux: true, amd64: true}, "test-envtest; test-unit OTHER_LAYERS=envtest; test-sim", 2},
		"macOS":              {platform{}, "test-unit OTHER_LAYERS=; test-sim", 4},
		"macOS with servers": {platform{envtestAssets: true, promtool: true}, "test-envtest; test-unit OTHER_LAYERS=envtest; test-sim; test-alerts", 2},
	} {
		all := layersFor(c.platform)
		var got []string
		for _, l := range slices.DeleteFunc(slices.Clone(all), func(l layer) bool { return l.unavailable != "" }) {
			got = append(got, l.make)
		}
		if strings.Join(got, "; ") != c.want || len(all)-len(got) != c.unavailable {
			t.Errorf("%s: runs %q of %d layers", name, got, len(all))
		}
	}
}
