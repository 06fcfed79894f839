package main

import (
	"bufio"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"
)

func fixtureSuites(c choices) []suite {
	return []suite{
		{"gate", plan{
			{name: "broken", make: "tests PACKAGE=./broken"},
			{name: "lint", make: "plain NAME=lint", plain: true},
		}},
		alone(step{name: "main", make: "tests PACKAGE=./a"}),
		alone(step{name: "flavor", make: "tests PACKAGE=./a", only: []string{"TestFlavor"}}),
		{"lab", plan{
			{name: "end", make: "plain NAME=end", plain: true, phase: afterLab},
			{name: "chosen", make: "tests PACKAGE=./a", phase: inLab, only: strings.Fields(c.tests)},
			{name: "others", make: "tests PACKAGE=./a", phase: inLab, except: []string{"TestOneMore"}},
		}},
	}
}

// In the fixture, the test binary is the program.
func TestMain(m *testing.M) {
	if os.Getenv("TESTRUN_FIXTURE") != "" {
		os.Exit(exitCode(fixtureSuites, fixtureLayers))
	}
	os.Exit(m.Run())
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// enterFixture changes to a copy of the fixture.
func enterFixture(t *testing.T) {
	dir := t.TempDir()
	must(t, os.CopyFS(dir, os.DirFS("testdata/fixture")))
	t.Chdir(dir)
	t.Setenv("TESTRUN_FIXTURE", "1")
	t.Setenv("MAKEFLAGS", "")
}

// program takes a command line that may begin with variables.
func program(t *testing.T, line string) *exec.Cmd {
	self, err := os.Executable()
	must(t, err)
	cmd := exec.Command(self, strings.Fields(line)...)
	for cmd.Env = os.Environ(); strings.Contains(cmd.Args[1], "="); cmd.Args = slices.Delete(cmd.Args, 1, 2) {
		cmd.Env = append(cmd.Env, cmd.Args[1])
	}
	return cmd
}

// expect runs the program, and checks its result, what ran, and parts of its output.
func expect(t *testing.T, line string, want outcome, wantRan string, parts ...string) {
	t.Helper()
	must(t, os.RemoveAll("dist/ran"))
	out, err := program(t, line).CombinedOutput()
	ran, _ := os.ReadFile("dist/ran")
	if (err == nil) != (want == passed) || !slices.Equal(strings.Fields(string(ran)), strings.Fields(wantRan)) {
		t.Fatalf("%s: got %v and ran %q, want %s and %q:\n%s", line, err, ran, want, wantRan, out)
	}
	for _, part := range parts {
		if !strings.Contains(string(out), part) {
			t.Errorf("%s: the output lacks %q:\n%s", line, part, out)
		}
	}
}

func TestAFailureIsReportedAndTheNextRunRepeatsEverything(t *testing.T) {
	for fault, reported := range map[string]string{
		"fail": "main fixture/a TestOneMore/sub\n", "panic": "main fixture/a TestOneMore", "exit": "TestMain", "fail,check": "TestMain",
	} {
		t.Run(fault, func(t *testing.T) {
			enterFixture(t)
			expect(t, "FAULT="+fault+" run main", failed, "one more", reported)
			expect(t, "run main", passed, "one more", "1 of 1")
		})
	}
}

func TestATimeoutFails(t *testing.T) {
	enterFixture(t)
	// What runs before the timeout depends on the load.
	if out, err := program(t, "FAULT=hang FLAGS=-timeout=100ms run main").CombinedOutput(); err == nil || !strings.Contains(string(out), "\n  main fixture/a") {
		t.Errorf("got %v:\n%s", err, out)
	}
}

func TestABuildFailureFailsAndTheNextStepRuns(t *testing.T) {
	enterFixture(t)
	expect(t, "run gate", failed, "lint", "fixture/broken: does not build", "1 of 2")
}

func TestAStepFailsIfAllItsTestsSkip(t *testing.T) {
	enterFixture(t)
	expect(t, "run flavor", failed, "", "fixture/a TestFlavor/other: needs the other flavor (", "no test ran")
	expect(t, "FAULT=flavor run flavor", passed, "")
}

func TestTheStepsOfALabShareItAndRunTheirOwnTests(t *testing.T) {
	enterFixture(t)
	expect(t, "-tests TestOneMore run lab", passed, "lab-up more one lab-down end", "3 of 3")
}

func TestASecondRunIsRefusedWhileTheFirstLasts(t *testing.T) {
	enterFixture(t)
	cmd := program(t, "FAULT=fail,hang GOTMPDIR="+t.TempDir()+" run main")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	out, err := cmd.StdoutPipe()
	must(t, err)
	must(t, cmd.Start())
	func() {
		defer syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
		for lines := bufio.NewScanner(out); lines.Scan(); {
			if strings.Contains(lines.Text(), "--- FAIL") {
				break
			}
		}
		expect(t, "run main", failed, "", "another run")
	}()
	io.Copy(io.Discard, out)
	cmd.Wait()
	expect(t, "run main", passed, "one more")
}
