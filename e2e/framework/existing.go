package framework

import (
	"context"
	"fmt"
	"maps"
	"net"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
)

// Existing is a Kubernetes cluster that the user already has. It is reached only through its API server, so faults of
// nodes are not available.
type Existing struct {
	// Context is its name in the user's kubeconfig.
	Context string
	// Load is a command that imports the image archive in its last argument into every node.
	Load []string
	// Namespace is where the S3 server runs.
	Namespace string
}

// OpenExisting connects to an existing cluster. It writes a kubeconfig with only that context into dir, so that no
// command can reach another cluster. lab only locates the checkout and writes image archives.
func OpenExisting(x Existing, lab Lab, bin, dir string) (*Environment, error) {
	config, err := clientcmd.NewDefaultClientConfigLoadingRules().Load()
	if err != nil {
		return nil, fmt.Errorf("reading the kubeconfig: %w", err)
	}
	if config.Contexts[x.Context] == nil {
		return nil, fmt.Errorf("the kubeconfig has no context %q; it has: %s", x.Context, strings.Join(slices.Sorted(maps.Keys(config.Contexts)), ", "))
	}
	config.CurrentContext = x.Context
	file := filepath.Join(dir, "kubeconfig")
	for _, step := range []func(*clientcmdapi.Config) error{
		clientcmdapi.MinifyConfig, clientcmdapi.FlattenConfig, func(c *clientcmdapi.Config) error { return clientcmd.WriteToFile(*c, file) },
	} {
		if err := step(config); err != nil {
			return nil, fmt.Errorf("copying context %s: %w", x.Context, err)
		}
	}
	e, err := connect(lab, file, bin)
	if err != nil {
		return nil, err
	}
	e.existing = &x
	return e, nil
}

// LoadImage imports an image archive into every node.
func (e *Environment) LoadImage(ctx context.Context, archive string) error {
	if e.existing == nil {
		return e.Lab.Load(ctx, archive)
	}
	command := append(slices.Clone(e.existing.Load), archive)
	_, err := run(ctx, nil, command[0], command[1:]...)
	return err
}

// dialFrom connects to an address in the cluster. On the lab, node may name where the connection starts.
func (e *Environment) dialFrom(ctx context.Context, node, address string) (net.Conn, error) {
	if e.existing == nil {
		return e.Lab.dial().DialFrom(ctx, node, address)
	}
	return e.forward(ctx, address)
}

// kubectl is the user's own for an existing cluster, if there is one.
func (e *Environment) kubectl() string {
	if path, err := exec.LookPath("kubectl"); e.existing != nil && err == nil {
		return path
	}
	return filepath.Join(e.Bin, "kubectl")
}

func (e *Environment) s3Namespace() string {
	if e.existing == nil {
		return labS3Namespace
	}
	return e.existing.Namespace
}

func (e *Environment) s3Address() string { return "s3." + e.s3Namespace() + ".svc:9000" }
