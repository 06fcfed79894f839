package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"
	"github.com/prometheus/procfs"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"cnmsql.co/operator/instance/testing/fleet"
)

// operator is a running operator process.
type operator struct {
	cmd               *exec.Cmd
	started           time.Time
	metrics, profiles string // addresses
}

// deployedContainer returns the operator's container in the default manifests.
func deployedContainer() (corev1.Container, error) {
	manifest, err := os.ReadFile("config/manager/operator.yaml")
	var deployment appsv1.Deployment
	if err := errors.Join(err, yaml.Unmarshal(manifest, &deployment)); err != nil {
		return corev1.Container{}, err
	}
	return deployment.Spec.Template.Spec.Containers[0], nil
}

// startOperator replaces the operator. It gets the environment of its Deployment, and what it would derive from its Pod.
func (b *bench) startOperator(ctx context.Context, flags ...string) error {
	b.process.stop()
	metrics, metricsErr := freeAddress(ctx)
	profiles, profilesErr := freeAddress(ctx)
	logs, err := os.Create(filepath.Join(b.out, "operator.log"))
	if err := errors.Join(metricsErr, profilesErr, err); err != nil {
		return err
	}
	defer logs.Close()
	cmd := exec.CommandContext(ctx, b.operator, "--leader-election-namespace="+fleet.Namespace, "--health-probe-bind-address=0",
		"--metrics-bind-address="+metrics, "--pprof-bind-address="+profiles)
	cmd.Args = append(cmd.Args, flags...)
	cmd.Stdout, cmd.Stderr, cmd.Env = logs, logs, []string{"KUBECONFIG=" + b.plane.kubeconfig}
	for _, v := range b.container.Env {
		cmd.Env = append(cmd.Env, v.Name+"="+v.Value)
	}
	cmd.Env = append(cmd.Env, "OPERATOR_IMAGE="+b.container.Image, fmt.Sprint("GOMEMLIMIT=", b.container.Resources.Limits.Memory().Value()/10*9))
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("starting the operator: %w", err)
	}
	b.process = &operator{cmd, time.Now(), metrics, profiles}
	return nil
}

func freeAddress(ctx context.Context) (string, error) {
	l, err := (&net.ListenConfig{}).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return "", err
	}
	defer l.Close()
	return l.Addr().String(), nil
}

// stop lets the operator release its leader lease. o may be nil.
func (o *operator) stop() {
	if o != nil {
		_ = o.cmd.Process.Signal(syscall.SIGTERM) // it may have exited
		_ = o.cmd.Wait()
	}
}

// memory returns the resident set size and its peak, in bytes.
func (o *operator) memory() (now, peak float64, err error) {
	process, err := procfs.NewProc(o.cmd.Process.Pid)
	if err != nil {
		return 0, 0, err
	}
	status, err := process.NewStatus()
	return float64(status.VmRSS), float64(status.VmHWM), err
}

// scrape is the operator's metrics at one moment.
type scrape map[string]*dto.MetricFamily

func (o *operator) scrape(ctx context.Context) (scrape, error) {
	text, err := get(ctx, "http://"+o.metrics+"/metrics")
	if err != nil {
		return nil, err
	}
	parser := expfmt.NewTextParser(model.UTF8Validation)
	return parser.TextToMetricFamilies(bytes.NewReader(text))
}

// sum adds all series of a gauge or a counter.
func (s scrape) sum(name string) (total float64) {
	for _, m := range s[name].GetMetric() {
		total += m.GetGauge().GetValue() + m.GetCounter().GetValue()
	}
	return total
}

// saveProfile writes a profile for go tool pprof.
func (o *operator) saveProfile(ctx context.Context, query, file string) error {
	profile, err := get(ctx, "http://"+o.profiles+"/debug/pprof/"+query)
	if err != nil {
		return err
	}
	return os.WriteFile(file, profile, 0o600)
}

func get(ctx context.Context, url string) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s: %s", url, response.Status)
	}
	return io.ReadAll(response.Body)
}
