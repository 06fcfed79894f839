package cmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/activity"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/plugin/top"
	"cnmsql.co/operator/plugin/view"
)

// The time limits of the two rounds of queries. The second one starts kubectl and a client, which is slow on a busy
// node; --request-timeout replaces its limit.
const reportsTimeout, sessionsTimeout = 3 * time.Second, 15 * time.Second

// inspection reads what status shows beyond the Kubernetes objects. Whatever fails becomes a note.
type inspection struct {
	observer
	flags   []string
	cluster *api.Cluster
	// searchKeys includes the search for tables without a key.
	searchKeys bool
	// timeout limits the reading of sessions.
	timeout time.Duration
}

func (i *inspection) read(ctx context.Context, pods []corev1.Pod) (r view.Readings) {
	running := map[string]*corev1.Pod{}
	for n := range pods {
		if pod := &pods[n]; pod.Status.PodIP != "" && serverRuns(pod) && slices.Contains(i.cluster.Status.InstanceNames, pod.Name) {
			running[pod.Name] = pod
		}
	}
	if len(running) == 0 {
		return r
	}
	r.Reports = i.reports(ctx, running)
	primary := i.cluster.Status.CurrentPrimary
	if i.dial != nil && r.Reports[primary] != nil && r.Reports[primary].MySQL != nil {
		s := topSources{client: i.c, dial: i.o.Dial, cluster: i.cluster}
		r.Counters = map[string]activity.Counters{primary: top.Collector{Scrape: s.scrape}.Counters(ctx, primary, reportsTimeout)}
	}
	maps.DeleteFunc(running, func(name string, _ *corev1.Pod) bool { return !i.needsSample(r, name) })
	r.Samples = queryAll(ctx, i.timeout, running, i.sample, func(name string, err error) {
		what := "sessions"
		if name == primary && i.searchKeys {
			what = "sessions and tables"
		}
		if errors.Is(err, errNoAnswer) {
			err = fmt.Errorf("%w; to wait longer, use --request-timeout=%s", err, 2*i.timeout)
		}
		i.note(fmt.Sprintf("the %s of %s were not read: %s", what, name, err))
	})
	if s := r.Samples[primary]; s != nil {
		if r.Keyless = s.Keyless; s.KeylessProblem != "" {
			i.note("tables were not checked for a primary key: " + s.KeylessProblem)
		}
	}
	r.Notes = slices.Sorted(slices.Values(i.notes))
	return r
}

// needsSample reports whether an instance's server is worth a query.
func (i *inspection) needsSample(r view.Readings, name string) bool {
	report := r.Reports[name]
	if report == nil && len(r.Reports) > 0 {
		return false // It is silent while others answer, and would only cost another timeout.
	}
	// Only its sessions show a lock that blocks the primary's clients.
	readablePrimary := name == i.cluster.Status.CurrentPrimary && report != nil && report.MySQL != nil
	return readablePrimary || r.NeedsSessions(i.cluster, name)
}

func (i *inspection) reports(ctx context.Context, pods map[string]*corev1.Pod) map[string]*protocol.Report {
	failed := func(what string, err error) {
		if queryForbidden(err) {
			i.note(fmt.Sprintf("disk use, delays and mysqld restarts need permission to get the Secret %s and to create pods/portforward",
				i.cluster.ClientTLSSecretName()))
		} else {
			i.note(fmt.Sprintf("%s could not be queried: %s", what, err))
		}
	}
	identity, err := i.identity(ctx, i.cluster)
	if err == nil {
		i.dial, err = i.o.Dial()
	}
	if err != nil {
		failed("the instances", err)
		return nil
	}
	return queryAll(ctx, reportsTimeout, pods, func(ctx context.Context, pod *corev1.Pod) (*protocol.Report, error) {
		return i.o.Ask(ctx, i.dial, identity, string(i.cluster.UID), pod)
	}, failed)
}

func (i *inspection) sample(ctx context.Context, pod *corev1.Pod) (*activity.Sample, error) {
	d, err := flavor.DialectOf(flavor.Flavor(i.cluster.Spec.Flavor))
	if err != nil {
		return nil, err
	}
	s := topSources{client: i.c, stream: i.o.stream, flags: i.flags, cluster: i.cluster, dialect: d}
	more := []top.Addition{(*activity.Reader).AddTables}
	if i.searchKeys && pod.Name == i.cluster.Status.CurrentPrimary {
		more = append(more, (*activity.Reader).AddKeyless)
	}
	r := top.Collector{Dialect: d, Client: s.runClient}.Sample(ctx, pod.Name, i.timeout, more...)
	if r.Problem != nil {
		return nil, errors.New(r.Problem.Message)
	}
	return &r.Sample, nil
}

var errNoAnswer = errors.New("no answer")

// queryAll queries the Pods concurrently, and returns the answers by name.
func queryAll[T any](ctx context.Context, timeout time.Duration, pods map[string]*corev1.Pod,
	query func(context.Context, *corev1.Pod) (T, error), failed func(name string, err error),
) map[string]T {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var group sync.WaitGroup
	var mu sync.Mutex
	answers := map[string]T{}
	for name, pod := range pods {
		group.Go(func() {
			answer, err := query(ctx, pod)
			mu.Lock()
			defer mu.Unlock()
			switch {
			case err == nil:
				answers[name] = answer
			case ctx.Err() != nil:
				failed(name, fmt.Errorf("%w within %s", errNoAnswer, timeout))
			default:
				failed(name, err)
			}
		})
	}
	group.Wait()
	return answers
}

// inspectEvery is the pause between the inspections of status --watch.
const inspectEvery = 5 * time.Second

// keysEvery limits how often status --watch searches for tables without a key.
const keysEvery = 5 * time.Minute

// sidecarsEvery limits how often status --watch lists a whole namespace. No label selects the sidecars of proxy patch.
const sidecarsEvery = 30 * time.Second

// statusReader is the fetcher of status.
type statusReader struct {
	// flags are passed to kubectl, and contextFlags appear in suggested commands.
	flags                   []string
	contextFlags            string
	allConditions, watching bool
	// requestTimeout is 0 unless the user has set it.
	requestTimeout time.Duration

	// A watch inspects in the background, so that a hung instance delays no redraw. inspected signals new readings.
	inspected chan struct{}
	start     sync.Once
	mu        sync.Mutex
	latest    view.Input

	// The last list of the namespace's Pods. Only read uses it.
	listed  time.Time
	pods    corev1.PodList
	listErr error

	// The last search for tables without a key. Only inspect uses it.
	searched time.Time
	keyless  *activity.Keyless
}

func (r *statusReader) read(ctx context.Context, o Options, c client.Client, namespace, name string) (answer, string, error) {
	in, err := statusInput(ctx, o, c, namespace, name)
	if err != nil {
		return nil, "", err
	}
	if r.watching {
		r.mu.Lock()
		in.Readings = r.latest.Readings
		r.latest = in
		r.mu.Unlock()
		r.start.Do(func() { go r.follow(ctx, o, c) })
	} else {
		in.Readings = r.inspect(ctx, o, c, in)
	}
	in.Readings.ContextFlags = r.contextFlags
	if in.Now.Sub(r.listed) >= sidecarsEvery {
		r.listed, r.pods = in.Now, corev1.PodList{}
		r.listErr = c.List(ctx, &r.pods, client.InNamespace(in.Cluster.Namespace))
	}
	in.NamespacePods = r.pods.Items
	s := view.New(in)
	if r.listErr != nil && in.PodsProblem == "" {
		s.Notes = append(s.Notes, "cannot list the proxy sidecars: "+r.listErr.Error())
	}
	s.AllConditions = r.allConditions
	return s, s.Cluster, ctx.Err()
}

func (r *statusReader) inspect(ctx context.Context, o Options, c client.Client, in view.Input) view.Readings {
	i := inspection{observer: observer{o: o, c: c}, flags: r.flags, cluster: in.Cluster, timeout: cmp.Or(r.requestTimeout, sessionsTimeout)}
	switch {
	case in.Cluster.UsesGroup(): // It refuses writes to a table without a key.
	case o.Now().Sub(r.searched) >= keysEvery:
		i.searchKeys, r.searched = true, o.Now()
	case r.keyless == nil:
		i.note("tables were not checked for a primary key; that is tried every " + keysEvery.String())
	}
	readings := i.read(ctx, in.Pods)
	if i.searchKeys {
		r.keyless = readings.Keyless
	}
	readings.Keyless = r.keyless
	return readings
}

func (r *statusReader) follow(ctx context.Context, o Options, c client.Client) {
	wait.UntilWithContext(ctx, func(ctx context.Context) {
		r.mu.Lock()
		in := r.latest
		r.mu.Unlock()
		readings := r.inspect(ctx, o, c, in)
		r.mu.Lock()
		r.latest.Readings = readings
		r.mu.Unlock()
		select {
		case r.inspected <- struct{}{}:
		default: // A signal is pending.
		}
	}, inspectEvery)
}
