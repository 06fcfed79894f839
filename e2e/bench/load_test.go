package main

import (
	"errors"
	"flag"
	"io"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/bench/internal/report"
	"cnmsql.co/operator/e2e/framework"
)

func parseLoad(args string) (loadOptions, error) {
	flags := flag.NewFlagSet("", flag.ContinueOnError)
	flags.SetOutput(io.Discard)
	return parseLoadOptions(flags, strings.Fields(args))
}

func TestExplicitFlagsOverrideQuick(t *testing.T) {
	o, err := parseLoad("-repeats 2 -quick")
	if err != nil || o.repeats != 2 || o.gaps != 1 || o.wants(partExtras) || len(o.parts) != len(loadParts)-1 {
		t.Errorf("got %+v, %v", o, err)
	}
}

func TestBadLoadFlagsAreRejected(t *testing.T) {
	for _, args := range []string{"-flavors percona", "-disks ssd", "-parts lag kill", "-seconds 0", "-gaps 0", "-share 70", "-share NaN", "-rpo 0", "-rate-seconds 1", "-workloads tpcc"} {
		if _, err := parseLoad(args); err == nil {
			t.Errorf("%s was accepted", args)
		}
	}
}

func TestALabWithoutRealFlushesIsRejected(t *testing.T) {
	for mount, ok := range map[string]bool{
		"/dev/vda /var/lib/local-path ext4 rw,relatime 0 0":                         true,
		"cnmsql-lab /var/lib/local-path tmpfs rw,relatime,mode=700 0 0":             false,
		"/dev/loop0 /var/lib/local-path ext4 rw,nosuid,nodev,noatime,nobarrier 0 0": false,
	} {
		if err := checkRealDisk(mount); (err == nil) != ok {
			t.Errorf("%s: %v", mount, err)
		}
	}
}

func TestMissingCompilerIsReported(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	if _, err := compileSlowFlush(t.Context()); !errors.Is(err, exec.ErrNotFound) {
		t.Errorf("got %v", err)
	}
}

func TestBothSidesHaveTheSameImageMemoryAndFlushDelay(t *testing.T) {
	for _, f := range []framework.Flavor{framework.MySQL(), framework.MariaDB(framework.NewestMariaDB)} {
		l := &loadBench{loadOptions: loadOptions{rpo: 1}, flavor: f, slow: &slowFlush{dir: "/lab/slow"}}
		c := l.cluster(api.Store{})
		equal := 0
		for _, o := range l.plainObjects(defaultsKind(f), "password") {
			pod, ok := o.(*corev1.Pod)
			if !ok {
				continue
			}
			server := pod.Spec.Containers[0]
			if server.Image == c.Spec.ImageName && server.Resources.Limits.Memory().Equal(*c.Spec.Resources.Limits.Memory()) &&
				reflect.DeepEqual(server.VolumeMounts[2:], c.Spec.VolumeMounts) {
				equal++
			}
		}
		if equal != instances {
			t.Errorf("%s: %d plain Pods have the Cluster's image, memory and flush delay", f.Name, equal)
		}
	}
}

func TestResultsSurviveAFailureAndAreContinued(t *testing.T) {
	first, err := openLoadLog(filepath.Join(t.TempDir(), "first"), "")
	if err != nil {
		t.Fatal(err)
	}
	cell := report.Cell{Setup: report.Setup{Image: "mysql:9.7", Disk: "real disk"}, Measure: report.WriteOnly, Side: report.Ours}
	l := &loadBench{b: &bench{progress: io.Discard}, log: first}
	l.record(t.Context(), cell, func() (report.Run, error) { return report.Run{Rate: 1}, io.EOF })
	l.record(t.Context(), cell, func() (report.Run, error) { return report.Run{Rate: 900}, nil })
	if err := first.finish(io.Discard); err == nil {
		t.Error("the failed run is not an error")
	}
	second, err := openLoadLog(filepath.Join(t.TempDir(), "second"), first.file)
	if err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(second.runs, first.runs) || second.runs.Peak(cell.Setup) != 900 {
		t.Errorf("read %+v, wrote %+v", second.runs, first.runs)
	}
}
