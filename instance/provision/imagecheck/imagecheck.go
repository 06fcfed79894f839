// Package imagecheck tries a server image before a rollout: it reads the server's version, and has the server validate the
// Cluster's configuration. Before a change of series, it also creates the Cluster's definitions on a temporary server.
// It opens none of the Cluster's data, and no network connection.
package imagecheck

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/go-logr/logr"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/mycnf"
	"cnmsql.co/operator/internal/pod/serverconfig"
	"cnmsql.co/operator/internal/protocol"
)

// timeout bounds the whole trial, which usually takes less than a second.
const timeout = 2 * time.Minute

// maxText keeps the encoded result within the 4,096 bytes of a termination message, even if every byte is escaped.
const maxText = 500

// Options configure a trial.
type Options struct {
	Dialect *flavor.Dialect
	// Mysqld is the server's program with these arguments.
	Mysqld func(args ...string) mysqld.Command
	// RequestFile holds a protocol.TrialRequest. ResultFile receives the protocol.TrialResult.
	RequestFile, ResultFile string
}

// Run writes the result of a trial. A failed trial is a result, not an error.
func Run(ctx context.Context, o Options) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	result, err := o.try(ctx)
	if err != nil {
		result.Error = err.Error()
	}
	for _, text := range []*string{&result.Version, &result.Error, &result.ConfigError} {
		*text = strings.ToValidUTF8((*text)[:min(len(*text), maxText)], "")
	}
	raw, err := json.Marshal(result)
	if err == nil {
		err = os.WriteFile(o.ResultFile, raw, 0o600)
	}
	if err != nil {
		return fmt.Errorf("writing the result: %w", err)
	}
	return nil
}

func (o Options) request() (request protocol.TrialRequest, err error) {
	raw, err := os.ReadFile(o.RequestFile)
	if err == nil {
		err = json.Unmarshal(raw, &request)
	}
	if err != nil {
		return request, fmt.Errorf("reading the request: %w", err)
	}
	return request, nil
}

func (o Options) try(ctx context.Context) (result protocol.TrialResult, err error) {
	request, err := o.request()
	if err != nil {
		return result, err
	}
	server, version, err := o.detect(ctx)
	if err != nil {
		return result, err
	}
	result.Version = version
	result.ConfigError, err = o.validate(ctx, server, request)
	return result, err
}

func (o Options) detect(ctx context.Context) (server flavor.Server, version string, err error) {
	d := o.Dialect
	output, ok, err := o.run(ctx, d.Programs.Version...)
	switch version = strings.TrimSpace(output); {
	case errors.Is(err, exec.ErrNotFound):
		return server, "", fmt.Errorf("it has no %s: spec.flavor is %s, so use a %s image", d.Programs.Server, d.Flavor, d.Name)
	case err != nil:
		return server, "", fmt.Errorf("reading the server version: %w", err)
	case !ok:
		return server, "", fmt.Errorf("reading the server version: %s failed: %s", d.Programs.Server, version)
	}
	if server, err = flavor.Detect(version); err == nil {
		err = d.CheckImage(server.Dialect())
	}
	return server, version, err
}

// validate returns why the server would not start with the configuration; empty if it has no objection.
func (o Options) validate(ctx context.Context, server flavor.Server, request protocol.TrialRequest) (rejected string, err error) {
	dir, err := os.MkdirTemp("", "trial-")
	if err != nil {
		return "", fmt.Errorf("creating a directory for the configuration: %w", err)
	}
	defer func() { _ = os.RemoveAll(dir) }()
	in := serverconfig.TrialInput(request)
	in.Server, in.InstanceName, in.ServerID = server, "trial", 1
	in.ReportHost, in.Port = "localhost", api.PortMySQL
	in.DataDir, in.BinlogDir, in.TmpDir = dir, dir, dir
	in.SocketPath, in.PidFile = filepath.Join(dir, "mysqld.sock"), filepath.Join(dir, "mysqld.pid")
	if request.Group {
		in.Group = anyGroup(dir)
	}
	text, err := mycnf.Render(in)
	if err != nil {
		return err.Error(), nil
	}
	file := filepath.Join(dir, "my.cnf")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		return "", fmt.Errorf("writing the configuration: %w", err)
	}
	programs := o.Dialect.Programs
	output, ok, err := o.run(ctx, append([]string{"--defaults-file=" + file}, programs.Validate...)...)
	if err != nil {
		return "", fmt.Errorf("validating the configuration: %w", err)
	}
	if ok && !programs.ValidateByHelp {
		return "", nil
	}
	log, last := mysqld.NewServerLog(o.Dialect, logr.Discard()), ""
	for line := range strings.Lines(output) {
		line = strings.TrimRight(line, "\r\n")
		log.Take(line)
		if !ok && (!programs.ValidateByHelp || strings.Contains(line, programs.Server+": ")) {
			last = line
		}
	}
	if ok {
		return log.FirstError(), nil
	}
	return cmp.Or(log.FirstError(), last, programs.Server+" failed without a message"), nil
}

// anyGroup returns valid settings of a group, so that the user's options for it are checked. The files are not read.
func anyGroup(dir string) mycnf.Group {
	file := filepath.Join(dir, "unused.pem")
	return mycnf.Group{
		Name: "00000000-0000-4000-8000-000000000001", TLS: mycnf.TLS{CA: file, Cert: file, Key: file},
		Consistency: string(api.ConsistencyBeforeOnPrimaryFailover), ExitStateAction: string(api.ExitReadOnly),
	}
}

// run returns the server's output, and whether it exited with status 0.
func (o Options) run(ctx context.Context, args ...string) (output string, ok bool, err error) {
	command := o.Mysqld(args...)
	cmd := exec.CommandContext(ctx, command.Args[0], command.Args[1:]...) // #nosec G204 -- the image's own server
	cmd.Env, cmd.WaitDelay = command.Env, time.Second
	raw, err := cmd.CombinedOutput()
	if _, exited := errors.AsType[*exec.ExitError](err); exited {
		return string(raw), false, ctx.Err()
	}
	return string(raw), err == nil, err
}
