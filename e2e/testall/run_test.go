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

var (
	excepted    = []string{"TestFlavor/excepted"}
	fixturePlan = plan{
		{name: "a", make: "tests PACKAGE=./a", except: excepted},
		{name: "both", make: "tests PACKAGE=./a MORE=./b FLAGS=-p=1", except: excepted},
		{name: "flavor", make: "tests PACKAGE=./a FLAGS=-run=TestFlavor", except: excepted},
		{name: "broken", make: "tests PACKAGE=./broken"},
		{name: "lint", make: "plain NAME=lint", plain: true},
		{name: "e2e-1", make: "plain NAME=e2e-1", plain: true, phase: inLab},
		{name: "e2e-2", make: "plain NAME=e2e-2", plain: true, phase: inLab},
		{name: "end", make: "plain NAME=end", plain: true, phase: afterLab},
	}
)

// In the fixture, the test binary is the program.
func TestMain(m *testing.M) {
	if os.Getenv("TESTALL_FIXTURE") != "" {
		os.Exit(exitCode(fixturePlan, fixtureLayers))
	}
	os.Exit(m.Run())
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// enterFixture changes to a new repository, and returns its commit.
func enterFixture(t *testing.T) string {
	dir := t.TempDir()
	must(t, os.CopyFS(dir, os.DirFS("testdata/fixture")))
	t.Chdir(dir)
	t.Setenv("TESTALL_FIXTURE", "1")
	t.Setenv("MAKEFLAGS", "")
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
	return commit(t)
}

func commit(t *testing.T) string {
	_, err := output(t.Context(), "sh", "-c", "git init -q && git add . && git -c user.name=t -c user.email=t@example.invalid commit -qm c --allow-empty")
	must(t, err)
	id, err := currentCommit(t.Context())
	must(t, err)
	return id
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
func expect(t *testing.T, line string, want outcome, wantRan string, parts ...string) string {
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
	return string(out)
}

func TestARerunRepeatsOnlyWhatHasNotPassed(t *testing.T) {
	for name, c := range map[string]struct{ fault, reported, repeated string }{
		"failure":              {"FAULT=fail", "a fixture/a TestOneMore/sub\n", "more"},
		"panic":                {"FAULT=panic", "a fixture/a TestOneMore", "more"},
		"TestMain":             {"FAULT=exit", "TestMain", "one more"},
		"failure and TestMain": {"FAULT=fail,check", "TestMain", "one more"},
	} {
		t.Run(name, func(t *testing.T) {
			enterFixture(t)
			expect(t, c.fault+" -steps a run", failed, "one more", c.reported)
			expect(t, "-steps a summary", failed, "", c.reported)
			expect(t, "-steps a run", passed, c.repeated)
			expect(t, "-steps a run", passed, "")
		})
	}
}

func TestATimeoutFails(t *testing.T) {
	enterFixture(t)
	_ = program(t, "FAULT=hang FLAGS=-timeout=100ms -steps a run").Run() // what runs before the timeout depends on the load
	expect(t, "-steps a summary", failed, "", "\n  a fixture/a")
}

func TestABuildFailureFailsAndTheNextStepRuns(t *testing.T) {
	enterFixture(t)
	expect(t, "-steps [bl][ri]* run", failed, "lint", "fixture/broken: does not build", "1 of 2")
}

func TestASkipIsListedUntilTheTestPassesInAnyStep(t *testing.T) {
	enterFixture(t)
	const skip = "fixture/a TestFlavor/other: needs the other flavor ("
	expect(t, "-steps a run", passed, "one more", skip)
	expect(t, "-steps flavor run", failed, "", skip, "no test ran")
	expect(t, "FAULT=flavor -steps flavor run", passed, "")
	if out := expect(t, "-steps a summary", passed, ""); strings.Contains(out, skip) {
		t.Error(out)
	}
}

func TestARunExcludesOnlyItsOwnStepsAndResumesAfterASignal(t *testing.T) {
	for _, signal := range []syscall.Signal{syscall.SIGINT, syscall.SIGKILL} {
		t.Run(signal.String(), func(t *testing.T) {
			enterFixture(t)
			cmd := program(t, "FAULT=fail,hang GOTMPDIR="+t.TempDir()+" -steps a run")
			cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
			out, err := cmd.StdoutPipe()
			must(t, err)
			must(t, cmd.Start())
			func() {
				defer syscall.Kill(-cmd.Process.Pid, signal)
				for lines := bufio.NewScanner(out); lines.Scan(); {
					if strings.Contains(lines.Text(), "--- FAIL") {
						break
					}
				}
				expect(t, "-steps a run", failed, "", "another run")
				expect(t, "-steps lab run", passed, "lab-up e2e-1 e2e-2 lab-down end")
			}()
			io.Copy(io.Discard, out)
			cmd.Wait()
			expect(t, "-steps a summary", failed, "", string(incomplete))
			expect(t, "-steps a run", passed, "more")
			expect(t, "-steps lab run", passed, "")
		})
	}
}

func TestResultsCountOnlyForTheirCommitAndACleanTree(t *testing.T) {
	enterFixture(t)
	expect(t, "-steps lint run", passed, "lint")
	expect(t, "FAULT=edit -steps a run", failed, "one more", "the tree changed")
	for range 2 {
		expect(t, "-steps lint run", passed, "lint", uncommitted)
	}
	expect(t, "-steps lint summary", failed, "")
	expect(t, "-from HEAD carry", failed, "")
	commit(t)
	expect(t, "-steps lint run", passed, "lint")
}

func TestCarriedResultsKeepTheirCommit(t *testing.T) {
	first := enterFixture(t)
	expect(t, "FAULT=fail -steps both run", failed, "one more b")
	expect(t, "-steps lint run", passed, "lint")
	second := commit(t)
	for _, refused := range []string{"", "-from HEAD", "-from typo", "-from HEAD~ -repeat typo", "-from HEAD~ -repeat both:TestTypo"} {
		expect(t, refused+" carry", failed, "")
	}
	expect(t, "-steps lint summary", failed, "", "not run")
	expect(t, "-from HEAD~ carry", passed, "")
	expect(t, "-steps lint run", passed, "", "s  "+first+"\n", "from other commits")
	expect(t, "-steps both run", passed, "more", min(first, second)+" "+max(first, second))
	for _, c := range []struct{ repeat, ran string }{{"*:TestOneMore", "more"}, {"both:./b", "b"}, {"both", "one more b"}} {
		expect(t, "-repeat "+c.repeat+" carry", passed, "")
		expect(t, "-steps both run", passed, c.ran)
	}
	expect(t, "-steps both summary", passed, "", "s  "+second+"\n")
}

func TestAnUnfinishedLineLosesNoOtherRecord(t *testing.T) {
	id := enterFixture(t)
	expect(t, "-steps lint list", passed, "", "make plain")
	must(t, os.WriteFile("dist/test-all/"+id+"/lint.jsonl", []byte(`{"outcome":"passed"`), 0o644))
	expect(t, "-steps lint run", passed, "lint")
	expect(t, "-steps lint run", passed, "")
}
