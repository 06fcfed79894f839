package sweeps

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"cnmsql.co/operator/e2e/framework"
)

// judgeWithin is how long Services and replicas may trail a Ready Cluster.
const judgeWithin = time.Minute

// recordTwin returns the traits of a Ready twin once they are stable, and deletes it.
func recordTwin(t *testing.T, twin *sweepRun) (last traits) {
	t.Helper()
	var since time.Time
	must(t, framework.Await(t.Context(), "the twin to be stable", sweepWithin, func(ctx context.Context) (bool, string, error) {
		now, err := traitsOf(ctx, twin.e, twin.cluster)
		differences := now.differences(last)
		if last = now; err != nil || len(differences) > 0 || slices.Contains(slices.Collect(maps.Values(now)), unfinishedJob) {
			since = time.Now()
		}
		return time.Since(since) > 3*time.Second, strings.Join(differences, "\n"), err
	}))
	must(t, discard(t.Context(), twin.e, twin.cluster))
	return last
}

// judge checks that the mistakes have left no trace. It reads what a client or kubectl can, and uses none of the
// operator's logic.
func (r *sweepRun) judge(t *testing.T, twin traits) {
	t.Helper()
	ctx, w := t.Context(), r.writer
	must(t, w.AwaitAcknowledged(ctx, time.Now(), judgeWithin))
	w.Stop()
	for _, host := range append([]string{r.cluster.Name + "-rw"}, status(t, r.e, r.cluster).Status.InstanceNames...) {
		missing, invented, err := w.Verdict(ctx, r.db, host, judgeWithin)
		must(t, err)
		if len(missing)+len(invented) > 0 {
			t.Fatalf("%s lacks %d of %d acknowledged writes, and has %d that were never made", host, len(missing), w.Ledger.Count(), len(invented))
		}
	}
	r.equals(t, twin)
	t.Logf("all %d acknowledged writes are there; compared %d values with the twin", w.Ledger.Count(), len(twin))
	plugin(t, r.e, r.cluster, "backup", r.cluster.Name, "--wait", "--timeout", sweepWithin.String())
}

func (r *sweepRun) equals(t *testing.T, twin traits) {
	t.Helper()
	must(t, framework.Await(t.Context(), "the Cluster to equal its twin", judgeWithin, func(ctx context.Context) (bool, string, error) {
		got, err := traitsOf(ctx, r.e, r.cluster)
		differences := got.differences(twin)
		return len(differences) == 0, "\n" + strings.Join(differences, "\n"), err
	}))
}

const unfinishedJob = "has not succeeded"

// traits are the observable values of a Cluster, by path.
type traits map[string]string

// incidental matches the paths that differ between two correct Clusters.
var incidental = regexp.MustCompile(strings.Join([]string{
	`^pod .*\.nodeName$`,
	// A Pod requires or prefers the CPU architecture of the instances that ran when it was created.
	`^pod .*\.nodeSelector\.kubernetes\.io/arch$`,
	`^pod .*\.nodeAffinity\.preferredDuringSchedulingIgnoredDuringExecution\.`,
	`^service .*\.clusterIP`,
	`^server .*\.server_(id|uid|uuid)$`,
	// MariaDB chooses this itself, and differently on a cloned data directory.
	`^server .*\.innodb_log_file_buffering$`,
	// A member's seeds are those that were in the group when it joined.
	`^server .*\.group_replication_group_seeds$`,
	`^server .*\.gtid_(executed|purged|owned|binlog_state|\w+_pos)$`,
	// The seeds are the members at the time of the last join, and are set again before the next.
	`^server .*\.group_replication_group_seeds$`,
}, "|"))

var tokenVolume = regexp.MustCompile(`^kube-api-access-\w+$`)

// traitsOf reads a Cluster that is alone in its namespace. It names instances by position, the primary first, because
// ordinals are not reused and the primary may have moved.
func traitsOf(ctx context.Context, e *framework.Environment, key client.ObjectKey) (traits, error) {
	c, err := e.Cluster(ctx, key)
	if err != nil {
		return nil, err
	}
	db, err := e.Database(ctx, key)
	if err != nil {
		return nil, err
	}
	raw := traits{"status.phaseReason": c.Status.PhaseReason}
	names := []string{key.Namespace, "NAMESPACE", string(c.UID), "UID"}
	err = raw.addObjects(ctx, e, key)
	replicas := slices.DeleteFunc(c.Status.InstanceNames, func(name string) bool { return name == c.Status.CurrentPrimary })
	for n, name := range slices.Insert(replicas, 0, c.Status.CurrentPrimary) {
		names = append(names, name, fmt.Sprint("INSTANCE", n+1))
		err = errors.Join(err, raw.addSettings(ctx, db, name))
	}
	// MariaDB's my.cnf turns this on, and a promotion turns it off. It has no effect without a source.
	delete(raw, "server "+c.Status.CurrentPrimary+".rpl_semi_sync_slave_enabled")
	out, neutral := traits{}, strings.NewReplacer(names...)
	for path, value := range raw {
		if !incidental.MatchString(path) {
			out[neutral.Replace(path)] = tokenVolume.ReplaceAllString(neutral.Replace(value), "TOKEN")
		}
	}
	return out, err
}

// addObjects adds a namespace's Pods, Services and Jobs. Those that have succeeded are history, not state.
func (all traits) addObjects(ctx context.Context, e *framework.Environment, key client.ObjectKey) error {
	pods, services, jobs := &corev1.PodList{}, &corev1.ServiceList{}, &batchv1.JobList{}
	var errs []error
	for _, list := range []client.ObjectList{pods, services, jobs} {
		errs = append(errs, e.Client.List(ctx, list, client.InNamespace(key.Namespace)))
	}
	add := func(path string, labels map[string]string, spec, state any) {
		fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(spec)
		errs = append(errs, err)
		all.add(path, map[string]any{"labels": labels, "spec": fields, "state": state})
	}
	for _, p := range pods.Items {
		// Only the first Pod after a re-clone has this variable.
		server := &p.Spec.Containers[0]
		server.Env = slices.DeleteFunc(server.Env, func(v corev1.EnvVar) bool { return v.Name == "CNMSQL_RECLONED_AT" })
		if p.Status.Phase != corev1.PodSucceeded {
			add("pod "+p.Name, p.Labels, &p.Spec, framework.PodReady(&p))
		}
	}
	for _, s := range services.Items {
		routes, err := e.Endpoints(ctx, named(key, s.Name))
		errs = append(errs, err)
		add("service "+s.Name, s.Labels, &s.Spec, len(routes))
		for _, pod := range routes {
			all["service "+s.Name+" routes to "+pod] = "yes"
		}
	}
	for _, j := range jobs.Items {
		if j.Status.Succeeded == 0 {
			all["job "+j.Name] = unfinishedJob
		}
	}
	return errors.Join(errs...)
}

func (all traits) addSettings(ctx context.Context, db *framework.Database, instance string) error {
	server, err := db.Open(instance)
	if err != nil {
		return err
	}
	defer server.Close()
	rows, err := server.QueryContext(ctx, "SHOW GLOBAL VARIABLES")
	if err != nil {
		return fmt.Errorf("reading the variables of %s: %w", instance, err)
	}
	defer rows.Close()
	for rows.Next() {
		var name, value sql.NullString
		if err := rows.Scan(&name, &value); err != nil {
			return err
		}
		all["server "+instance+"."+name.String] = value.String
	}
	return rows.Err()
}

// add adds the leaves of a value.
func (all traits) add(path string, value any) {
	switch v := value.(type) {
	case map[string]any:
		for name, field := range v {
			all.add(path+"."+name, field)
		}
	case []any:
		for n, item := range v {
			all.add(fmt.Sprintf("%s.%d", path, n), item)
		}
	default:
		all[path] = fmt.Sprint(v)
	}
}

func (all traits) differences(twin traits) (lines []string) {
	for _, side := range []traits{all, twin} {
		for path := range side {
			if all[path] != twin[path] {
				lines = append(lines, fmt.Sprintf("%s is %q, the twin has %q", path, all[path], twin[path]))
			}
		}
	}
	slices.Sort(lines)
	return slices.Compact(lines)
}
