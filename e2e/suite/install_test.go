package suite

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"cnmsql.co/operator/e2e/framework"
)

// limited is a namespace-scoped operator: its namespace, the namespaces that it watches, and its manifests.
type limited struct {
	operator   string
	namespaces []string
	manifests  string
}

// twoLimited returns two independent operators.
func twoLimited(t *testing.T) []limited {
	t.Helper()
	return []limited{
		{"cnmsql-shop", []string{"shop", "till"}, "../../config/namespaced"},
		{"cnmsql-stock", []string{"stock", "shelf"}, copied(t)},
	}
}

// The operator is uninstalled, replaced by two namespace-scoped ones, and then reinstalled for all namespaces.
// Meanwhile the other Clusters keep running and lose nothing.
func TestOperatorIsReinstalledPerNamespace(t *testing.T) {
	extended(featureOperator).require(t)
	e, key := shared(t)
	both := twoLimited(t)
	t.Cleanup(func() {
		if !t.Failed() {
			return
		}
		if err := backForAll(context.Background(), e, both); err != nil {
			t.Error(err)
		}
	})
	shell, err := e.Shell(t.Context(), framework.OperatorNamespace, t.TempDir())
	must(t, err)
	// Together with what follows, this is make deploy.
	run(t, shell, "make build-installer")
	whileWriting(t, e, key, func() {
		before := podIDs(t, e, key)
		noteUninstalled()
		follow(t, shell, "make undeploy")
		left := newCluster("left-alone", 1)
		for _, l := range both {
			for _, ns := range l.namespaces {
				must(t, e.FreshNamespace(t.Context(), ns, enforced))
			}
			_, err = e.Kubectl(t.Context(), "apply", "-k", l.manifests)
			must(t, err)
		}
		create(t, e, left)
		for _, l := range both {
			must(t, e.OperatorReadyFor(t.Context(), l.operator, l.namespaces[0]))
			must(t, e.Client.Create(t.Context(), tested.SmallCluster(l.works(), 1)))
		}
		for _, l := range both {
			ready(t, e, l.works())
			worksAlone(t, e, l, both)
		}
		if c := status(t, e, client.ObjectKeyFromObject(left)); c.Status.Phase != "" || len(c.Status.Conditions) > 0 {
			t.Errorf("an operator acts in a namespace that it does not watch: %s", framework.Describe(c))
		}
		if after := podIDs(t, e, key); after != before {
			t.Errorf("the Pods of %s were %s and are %s", key, before, after)
		}
		remove(t, e, client.ObjectKeyFromObject(left))
		must(t, endLimited(t.Context(), e, both))
		follow(t, shell, "kubectl -n cert-manager wait")
		run(t, shell, "make install && kubectl apply -f dist/install.yaml")
		follow(t, shell, "kubectl -n cnmsql-system rollout status")
		must(t, e.OperatorReady(t.Context()))
	})
}

// works returns the key of a Cluster in one of the operator's namespaces.
func (l limited) works() client.ObjectKey {
	return client.ObjectKey{Namespace: l.namespaces[0], Name: "works"}
}

// copied follows the comments of config/namespaced for a further operator: it copies the folder within config, with
// other names.
func copied(t *testing.T) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "config")
	must(t, os.CopyFS(dir, os.DirFS("../../config")))
	names := strings.NewReplacer("shop", "stock", "till", "shelf")
	folder := filepath.Join(dir, "namespaced")
	must(t, filepath.WalkDir(folder, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		text, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		return os.WriteFile(path, []byte(names.Replace(string(text))), 0o600)
	}))
	return folder
}

// worksAlone checks that an operator's webhook serves the Clusters of its namespaces, and that it needs no permissions
// in others.
func worksAlone(t *testing.T, e *framework.Environment, l limited, all []limited) {
	t.Helper()
	if _, err := e.Kubectl(t.Context(), "-n", l.namespaces[0], "patch", "mysql", "works", "--type=merge", "--dry-run=server", "-p", `{"spec":{"mysql":{"parameters":{"server_id":"7"}}}}`); err == nil {
		t.Errorf("%s does not validate the Clusters of its namespaces", l.operator)
	}
	log, err := e.OperatorLogs(t.Context(), l.operator)
	must(t, err)
	for line := range strings.Lines(log) {
		if strings.Contains(line, "forbidden") || strings.Contains(line, "may not read") || strings.Contains(line, "cannot check") {
			t.Errorf("%s says %s", l.operator, line)
		}
	}
	for _, other := range all {
		if other.operator != l.operator && strings.Contains(log, `"namespace":"`+other.namespaces[0]+`"`) {
			t.Errorf("%s works in %s", l.operator, other.namespaces[0])
		}
	}
}

// follow runs, verbatim, the line of the installation page with this prefix. The other lines need things that the lab
// lacks.
func follow(t *testing.T, shell *framework.Shell, begin string) {
	t.Helper()
	lines := commands(t, "docs/topics/installation.md")
	n := slices.IndexFunc(lines, func(line string) bool { return strings.HasPrefix(line, begin) })
	if n < 0 {
		t.Fatalf("the page does not say %q any more", begin)
	}
	run(t, shell, lines[n])
}

func run(t *testing.T, shell *framework.Shell, line string) {
	t.Helper()
	begun := time.Now()
	out, errs, err := shell.Piped(t.Context(), line, "")
	if err != nil {
		t.Fatalf("%s: %v\n%s%s", line, err, out, errs)
	}
	t.Logf("%.1f s: %s", time.Since(begun).Seconds(), line)
}

// endLimited removes the namespace-scoped operators. It deletes their Clusters first, while they still run.
func endLimited(ctx context.Context, e *framework.Environment, all []limited) error {
	var errs []error
	for _, l := range all {
		errs = append(errs, discard(ctx, e, l.works())) // they terminate in parallel
	}
	for _, l := range all {
		for _, ns := range l.namespaces {
			errs = append(errs, e.DeleteNamespace(ctx, ns))
		}
		_, err := e.Kubectl(ctx, "delete", "--ignore-not-found", "-k", l.manifests)
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// backForAll reinstalls the cluster-wide operator after the test has failed.
func backForAll(ctx context.Context, e *framework.Environment, all []limited) error {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Minute)
	defer cancel()
	err := endLimited(ctx, e, all)
	if _, applyErr := e.Apply(ctx, "default"); applyErr != nil {
		return errors.Join(err, applyErr)
	}
	return errors.Join(err, e.OperatorReady(ctx))
}

// podIDs lists a Cluster's Pods with their UIDs, so that a recreated Pod differs.
func podIDs(t *testing.T, e *framework.Environment, key client.ObjectKey) string {
	t.Helper()
	pods, err := e.Pods(t.Context(), key)
	must(t, err)
	var ids []string
	for i := range pods {
		ids = append(ids, pods[i].Name+"="+string(pods[i].UID))
	}
	return strings.Join(ids, " ")
}
