package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/yaml"

	"cnmsql.co/operator/e2e/framework"
)

// demoNamespace holds the Clusters and the S3 server on an existing cluster.
const demoNamespace = "cnmsql-demo"

// loadCommand is the command that imports an image archive into the nodes of a context.
func loadCommand(kubeContext, load string) ([]string, error) {
	if command := strings.Fields(load); len(command) > 0 {
		return command, nil
	}
	if name, ok := strings.CutPrefix(kubeContext, "kind-"); ok {
		return []string{"kind", "load", "image-archive", "--name", name}, nil
	}
	return nil, fmt.Errorf(`context %s is not a kind cluster: set LOAD to a command that imports an image archive into its nodes, `+
		`such as LOAD="minikube image load"`, kubeContext)
}

// openExisting connects to the user's cluster. It changes nothing there.
func (d *demo) openExisting(ctx context.Context, load []string) (*installation, error) {
	var err error
	x := framework.Existing{Context: d.context, Load: load, Namespace: demoNamespace}
	if d.env, err = framework.OpenExisting(x, d.lab, filepath.Join(d.root, "bin"), d.temp); err != nil {
		return nil, err
	}
	text, err := d.env.Kubectl(ctx, "kustomize", filepath.Join(d.root, "config/default"))
	if err != nil {
		return nil, err
	}
	in := &installation{client: d.env.Client, report: d.say.note}
	for decoder := yaml.NewYAMLToJSONDecoder(strings.NewReader(text)); ; {
		object := &unstructured.Unstructured{}
		if err := decoder.Decode(object); errors.Is(err, io.EOF) {
			return in, nil
		} else if err != nil {
			return nil, fmt.Errorf("reading config/default: %w", err)
		}
		in.operator = append(in.operator, object)
	}
}

// installOnExisting creates the demo's namespace, and installs the operator unless the cluster has one.
func (d *demo) installOnExisting(ctx context.Context) error {
	return d.say.step("operator: on context "+d.context+", for the namespace "+demoNamespace, func() error {
		load, err := loadCommand(d.context, d.load)
		if err != nil {
			return err
		}
		in, err := d.openExisting(ctx, load)
		if err != nil {
			return err
		}
		installed, err := in.check(ctx)
		if err != nil {
			return err
		}
		if !installed {
			if err := d.env.LoadImage(ctx, d.archive); err != nil {
				return err
			}
		}
		d.changed = true
		if err := in.create(ctx, !installed); err != nil || installed {
			return err
		}
		return d.env.OperatorReadyFor(ctx, framework.OperatorNamespace, demoNamespace)
	})
}

// cleanUp deletes what the demo created on an existing cluster.
func (d *demo) cleanUp(ctx context.Context) error {
	return d.say.step("cleanup: what the demo created on context "+d.context, func() error {
		in, err := d.openExisting(ctx, nil)
		if err != nil {
			return err
		}
		return in.remove(ctx)
	})
}

func (d *demo) nextStepsOnExisting() {
	d.say.Print(fmt.Sprintf(`Try it yourself:
  export PATH="%[1]s:$PATH"
  kubectl --context %[2]s -n %[3]s get mysql,mybackup,pods,services
  kubectl cnmsql status demo --context %[2]s -n %[3]s
Delete what the demo created:
  make demo-down CONTEXT=%[2]s`, filepath.Join(d.root, "bin"), d.context, demoNamespace))
}
