package cmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/pod/podlayout"
	"cnmsql.co/operator/internal/text/termtext"
	"cnmsql.co/operator/plugin/logs"
)

// mergeDelay is how long a line waits for earlier lines of other instances while logs are followed.
const mergeDelay = 200 * time.Millisecond

func logsCommand(o Options) *cobra.Command {
	l := logged{o: o}
	cmd := &cobra.Command{
		Use:   "logs [CLUSTER [INSTANCE...]]",
		Short: "Show the logs of all instances, merged by time",
		Long: "Show the instance manager and mysqld logs of the named instances, or of all, merged by the nodes' timestamps. " +
			"--follow includes Pods that are created later. " +
			"--slow shows only slow queries; it needs slow_query_log without a slow_query_log_file. " +
			namesInstance + " " + namesCluster,
		Example: "  kubectl cnmsql logs demo --follow --tail 20\n" +
			"  kubectl cnmsql logs demo 2 --previous\n" +
			"  kubectl cnmsql logs demo --slow --since 1h",
		Args:              arguments(0, -1),
		ValidArgsFunction: complete(o),
		RunE: func(cmd *cobra.Command, args []string) error {
			switch {
			case l.follow && l.previous:
				return errors.New("use --previous or --follow, not both")
			case l.since < 0:
				return fmt.Errorf("--since %s: must not be negative, such as 10m", l.since)
			}
			if err := l.find(cmd.Context(), args); err != nil {
				return err
			}
			return l.show(cmd.Context())
		},
	}
	cmd.Flags().BoolVarP(&l.follow, "follow", "f", false, "stream new lines until interrupted")
	cmd.Flags().BoolVarP(&l.previous, "previous", "p", false, "show the logs of the previous containers")
	cmd.Flags().BoolVar(&l.slow, "slow", false, "show only slow queries, one per line")
	cmd.Flags().BoolVar(&l.times, "timestamps", false, "prefix each line with its timestamp")
	cmd.Flags().DurationVar(&l.since, "since", 0, "show only lines newer than this, such as 10m")
	cmd.Flags().Int64Var(&l.tail, "tail", -1, "number of recent lines per instance; -1 for all")
	return cmd
}

// logged is one run of the logs command.
type logged struct {
	o                             Options
	follow, previous, times, slow bool
	since                         time.Duration
	tail                          int64

	c       client.WithWatch
	cluster *api.Cluster
	// only are the selected instances; empty for all.
	only []string
	// seen are the containers whose logs were requested.
	seen map[string]bool
	// opened is how many of these can be read.
	opened int
	// later is true once new containers must have started after the command. Their logs are shown in full.
	later bool
	paint painter
	// printed is true once a line was shown.
	printed bool
}

func (l *logged) find(ctx context.Context, args []string) (err error) {
	namespace := ""
	if l.c, namespace, err = l.o.Connect(); err != nil {
		return err
	}
	if l.cluster, l.only, err = instancesOf(ctx, l.c, namespace, args); err != nil {
		return err
	}
	l.seen, l.paint = map[string]bool{}, painter{on: l.o.Color}
	for _, name := range l.cluster.Status.InstanceNames {
		if len(l.only) == 0 || slices.Contains(l.only, name) {
			l.paint.width = max(l.paint.width, len(name))
		}
	}
	return nil
}

// show prints the existing logs, and follows them if requested.
func (l *logged) show(ctx context.Context) error {
	m := logs.NewMerger(0)
	var more chan func()
	if l.follow {
		m.Patience, more = mergeDelay, make(chan func())
	}
	begin := func(pods []corev1.Pod) {
		for _, pod := range pods {
			l.begin(ctx, m, &pod)
		}
	}
	pods, err := l.pods(ctx)
	if err != nil {
		return err
	}
	if begin(pods); len(l.seen) == 0 && !l.follow {
		return fmt.Errorf("the Cluster %s has no container with logs; see kubectl cnmsql status %s", l.cluster.Name, l.cluster.Name)
	}
	if l.opened == 0 && !l.follow {
		return errors.New("no log could be read; see the errors above")
	}
	l.later = true
	if l.follow {
		watching, stop := context.WithCancel(ctx)
		defer stop()
		go l.watch(watching, func(pods []corev1.Pod) {
			select {
			case more <- func() { begin(pods) }:
			case <-watching.Done():
			}
		})
	}
	err = m.Run(ctx, more, l.print, func(err error) { l.warn("%s", err) })
	if err == nil && l.slow && !l.follow && !l.printed {
		l.warn("no slow queries found; they are logged if spec.mysql.parameters has slow_query_log: ON and no slow_query_log_file")
	}
	return err
}

func (l *logged) pods(ctx context.Context) ([]corev1.Pod, error) {
	pods, err := instancePods(ctx, l.c, l.cluster)
	if err != nil {
		return nil, fmt.Errorf("listing Pods: %w", err)
	}
	return slices.DeleteFunc(pods, func(pod corev1.Pod) bool {
		return len(l.only) > 0 && !slices.Contains(l.only, pod.Name)
	}), nil
}

func (l *logged) which() []client.ListOption {
	return []client.ListOption{client.InNamespace(l.cluster.Namespace), client.MatchingLabels(l.cluster.Selector())}
}

// watch reports the Pods whenever one of them changes, until ctx ends. A watch may end at any time, and is restarted.
func (l *logged) watch(ctx context.Context, tell func([]corev1.Pod)) {
	for ctx.Err() == nil {
		if err := l.watchOnce(ctx, tell); err != nil && ctx.Err() == nil {
			l.warn("new Pods will not be followed: %s", err)
			return
		}
	}
}

func (l *logged) watchOnce(ctx context.Context, tell func([]corev1.Pod)) error {
	w, err := l.c.Watch(ctx, &corev1.PodList{}, l.which()...)
	if err != nil {
		return fmt.Errorf("watching Pods: %w", err)
	}
	defer w.Stop()
	for {
		pods, err := l.pods(ctx)
		if err != nil {
			return err
		}
		tell(pods)
		select {
		case <-ctx.Done():
			return nil
		case _, open := <-w.ResultChan():
			if !open {
				return nil
			}
		}
	}
}

// begin starts reading the log of the Pod's container, unless it is already being read.
func (l *logged) begin(ctx context.Context, m *logs.Merger, pod *corev1.Pod) {
	id := container(pod, l.previous)
	if id == "" || l.seen[id] {
		return
	}
	options := &corev1.PodLogOptions{Container: podlayout.ContainerMySQL, Timestamps: true, Follow: l.follow, Previous: l.previous}
	if !l.later && l.since > 0 {
		options.SinceSeconds = new(max(int64(l.since/time.Second), 1))
	}
	if !l.later && l.tail >= 0 {
		options.TailLines = &l.tail
	}
	l.seen[id] = true
	log, err := l.open(ctx, client.ObjectKeyFromObject(pod), options)
	if err != nil {
		if ctx.Err() == nil {
			l.warn("%s: %s", pod.Name, err)
		}
		return
	}
	l.opened++
	m.Add(ctx, pod.Name, log)
}

// open requests a log. With --slow, --tail counts slow queries, so a first request finds where those begin.
func (l *logged) open(ctx context.Context, pod client.ObjectKey, options *corev1.PodLogOptions) (io.ReadCloser, error) {
	if !l.slow {
		return l.o.Logs(ctx, pod, options)
	}
	var after time.Time
	if options.TailLines != nil && l.tail > 0 {
		options.TailLines = nil
		existing := *options
		existing.Follow = false
		log, err := l.o.Logs(ctx, pod, &existing)
		if err != nil {
			return nil, err
		}
		defer func() { _ = log.Close() }()
		if after, err = logs.BeforeLastSlow(log, l.tail); err != nil {
			return nil, err
		}
	}
	log, err := l.o.Logs(ctx, pod, options)
	if err != nil {
		return nil, err
	}
	return logs.Slow(log, after), nil
}

// container returns a unique key for the current or previous server container of a Pod; empty for none.
func container(pod *corev1.Pod, previous bool) string {
	for _, s := range pod.Status.ContainerStatuses {
		id := s.ContainerID
		if previous {
			id = ""
			if t := s.LastTerminationState.Terminated; t != nil {
				id = t.ContainerID
			}
		}
		if s.Name == podlayout.ContainerMySQL && id != "" {
			return string(pod.UID) + "/" + id
		}
	}
	return ""
}

func (l *logged) print(line logs.Line) error {
	l.printed = true
	stamp := ""
	if l.times && !line.At.IsZero() {
		stamp = line.At.Format(time.RFC3339Nano) + " "
	}
	var text strings.Builder
	_, _ = fmt.Fprintf(termtext.NewWriter(&text), " %s%s\n", stamp, line.Text)
	// The API server validates a Pod's name.
	_, err := fmt.Fprint(termtext.Unfiltered(l.o.Out), l.paint.name(line.Instance), text.String())
	return err
}

func (l *logged) warn(format string, args ...any) {
	_, _ = fmt.Fprintf(l.o.Err, format+"\n", args...)
}

// colours are assigned to the names in turn. Red is omitted because it looks like an error.
var colours = []int{36, 32, 33, 35, 34, 96, 92, 93, 95, 94}

// painter formats names so that the instances are easy to tell apart.
type painter struct {
	on    bool
	width int
	known []string
}

func (p *painter) name(instance string) string {
	padded := fmt.Sprintf("%-*s", p.width, instance)
	if !p.on {
		return padded
	}
	n := slices.Index(p.known, instance)
	if n < 0 {
		n, p.known = len(p.known), append(p.known, instance)
	}
	return fmt.Sprintf("\x1b[%dm%s\x1b[0m", colours[n%len(colours)], padded)
}
