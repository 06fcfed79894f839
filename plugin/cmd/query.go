package cmd

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/pod/podlayout"
	"cnmsql.co/operator/internal/protocol"
)

// needsExec ends the help of the verbs that read the store.
const needsExec = "Reading the store requires kubectl in the PATH and permission to create pods/exec."

// withStore connects and reads a Cluster that has a backup store.
func withStore(ctx context.Context, o Options, name string) (client.WithWatch, *api.Cluster, error) {
	c, namespace, err := o.Connect()
	if err != nil {
		return nil, nil, err
	}
	cluster, err := find(ctx, c, namespace, name)
	if err == nil && !cluster.BackupStore().IsSet() {
		err = fmt.Errorf("the Cluster %s has no backup store: set spec.backup.objectStore or spec.backup.volumeStore", cluster.Name)
	}
	return c, cluster, err
}

// queryStore runs "instance query" in one of the Cluster's Pods. A refusal by the instance is a *protocol.Failure.
func queryStore(cmd *cobra.Command, o Options, c client.Client, cluster *api.Cluster, q protocol.Query) (a protocol.Answer, err error) {
	instance, err := queryInstance(cmd.Context(), c, cluster)
	if err != nil {
		return a, err
	}
	request, err := json.Marshal(q)
	if err != nil {
		return a, fmt.Errorf("encoding the query: %w", err)
	}
	out, err := o.Exec(cmd.Context(), bytes.NewReader(request), slices.Concat(passedOn(cmd), []string{
		"exec", "--namespace", cluster.Namespace, "--quiet", "--stdin", instance, "--container", podlayout.ContainerMySQL,
		"--", podlayout.PathController + "/instance", "query",
	})...)
	switch unreadable := json.Unmarshal(out, &a); {
	case cmd.Context().Err() != nil:
		return a, cmd.Context().Err()
	case a.Failure != nil:
		// A Pod that lacks the store's provider or identity cannot name that as the cause.
		if access := meta.FindStatusCondition(cluster.Status.Conditions, api.ConditionStoreAccessible); access != nil && access.Reason == api.ReasonArchiverOutdated {
			return a, fmt.Errorf("%w (%s)", a.Failure, access.Message)
		}
		return a, a.Failure
	case err != nil:
		return a, fmt.Errorf("reading the store from %s: %w", instance, err)
	case unreadable != nil, (q.Catalog == nil) != (a.Catalog == nil), (q.Plan == nil) != (a.Plan == nil), (q.Find == nil) != (a.Find == nil):
		return a, fmt.Errorf("%s returned an invalid response; use the plugin version that matches the operator", instance)
	}
	return a, nil
}

// queryInstance prefers a ready replica, to spare the primary. The query needs a running container but no mysqld.
func queryInstance(ctx context.Context, c client.Client, cluster *api.Cluster) (string, error) {
	pods, err := instancePods(ctx, c, cluster)
	if err != nil {
		return "", permitted(err, "list Pods")
	}
	best, bestRank := "", 0
	for _, pod := range pods {
		if !serverRuns(&pod) || pod.DeletionTimestamp != nil || !slices.Contains(cluster.Status.InstanceNames, pod.Name) {
			continue
		}
		rank := 1
		if slices.ContainsFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool { return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue }) {
			rank += 2
		}
		if pod.Name != cluster.Status.CurrentPrimary {
			rank++
		}
		if rank > bestRank {
			best, bestRank = pod.Name, rank
		}
	}
	if best == "" {
		return "", fmt.Errorf("%s has no running Pod to read the store from; see kubectl cnmsql status %s", cluster.Name, cluster.Name)
	}
	return best, nil
}

// kubectlOutput runs kubectl and returns its standard output. The error has its standard error instead of its exit code.
func kubectlOutput(ctx context.Context, in io.Reader, args ...string) ([]byte, error) {
	path, err := exec.LookPath("kubectl")
	if err != nil {
		return nil, errors.New("kubectl is not in the PATH")
	}
	c := exec.CommandContext(ctx, path, args...) // #nosec G204 -- kubectl with the user's own rights
	c.Stdin = in
	out, err := c.Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		err = fmt.Errorf("kubectl exec: %s (%s)", strings.TrimSpace(string(exit.Stderr)), exit.ProcessState)
	}
	return out, err
}
