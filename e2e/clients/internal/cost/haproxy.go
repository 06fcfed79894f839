package cost

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// HAProxy takes plain connections on two loopback ports, and forwards them with and without TLS.
const (
	TLSPort   = 13307
	PlainPort = 13308

	terminatorPort = 13309
)

const commonConfig = `global
  maxconn 100
defaults
  mode tcp
  timeout connect 5s
  timeout client 5m
  timeout server 5m
`

// HAProxy does a sidecar's work. It cannot start TLS inside the MySQL protocol, so a second process near the server
// terminates its TLS.
type HAProxy struct {
	// Programs is the folder that install.sh filled, and Dir one for the configuration. Both are absolute.
	Programs, Dir string
	// Cipher is an OpenSSL name.
	Cipher                 string
	ServerIP, TerminatorIP string
	// Enter and EnterTerminator are the processes' command prefixes. Enter must keep the PID namespace.
	Enter, EnterTerminator []string
}

// Start returns the PID of the process to measure, which may not listen yet. stop kills both processes.
func (h HAProxy) Start(ctx context.Context) (pid int, stop func() error, err error) {
	certificate := filepath.Join(h.Programs, "haproxy.crt")
	tls := "force-tlsv12 ciphers "
	if strings.HasPrefix(h.Cipher, "TLS_") {
		tls = "force-tlsv13 ciphersuites "
	}
	_, stopTerminator, err := h.start(ctx, "terminator", h.EnterTerminator, fmt.Sprintf(`listen terminator
  bind %s:%d ssl crt %q
  server database %s:3306
`, h.TerminatorIP, terminatorPort, certificate, h.ServerIP))
	if err != nil {
		return 0, nil, err
	}
	pid, stopProxy, err := h.start(ctx, "haproxy", h.Enter, fmt.Sprintf(`listen tls
  bind 127.0.0.1:%d
  server terminator %s:%d ssl verify required ca-file %q %s
listen plain
  bind 127.0.0.1:%d
  server database %s:3306
`, TLSPort, h.TerminatorIP, terminatorPort, certificate, tls+h.Cipher, PlainPort, h.ServerIP))
	if err != nil {
		return 0, nil, errors.Join(err, stopTerminator())
	}
	return pid, func() error { return errors.Join(stopProxy(), stopTerminator()) }, nil
}

// supervise prints a command's PID, and kills it when standard input closes. A signal would reach only the prefix.
const supervise = `"$@" >&2 & echo $!; read -r _; kill -KILL $!; wait`

func (h HAProxy) start(ctx context.Context, name string, enter []string, config string) (pid int, stop func() error, err error) {
	file := filepath.Join(h.Dir, name+".cfg")
	if err := errors.Join(os.MkdirAll(h.Dir, 0o755), os.WriteFile(file, []byte(commonConfig+config), 0o644)); err != nil {
		return 0, nil, fmt.Errorf("configuring %s: %w", name, err)
	}
	argv := slices.Concat(enter, []string{"sh", "-c", supervise, "sh", filepath.Join(h.Programs, "haproxy"), "-db", "-f", file})
	command := exec.CommandContext(context.WithoutCancel(ctx), argv[0], argv[1:]...)
	command.Stderr = os.Stderr
	command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // Ctrl-C must not kill the supervising shell
	stdin, inErr := command.StdinPipe()
	stdout, err := command.StdoutPipe()
	if err = errors.Join(inErr, err); err == nil {
		err = command.Start()
	}
	if err != nil {
		return 0, nil, fmt.Errorf("starting %s: %w", name, err)
	}
	stop = func() error { return errors.Join(stdin.Close(), command.Wait()) }
	if _, err := fmt.Fscanln(stdout, &pid); err != nil {
		return 0, nil, errors.Join(fmt.Errorf("reading the PID of %s: %w", name, err), stop())
	}
	return pid, stop, nil
}
