package cmd

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/topology/facts"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/pod/podlayout"
	"cnmsql.co/operator/internal/protocol/ask"
	"cnmsql.co/operator/internal/rehearsal"
	"cnmsql.co/operator/internal/rehearsal/launch"
)

// rehearse runs the operator's rehearsal in a Pod of its own, and deletes that Pod.
func (u upgrade) rehearse(ctx context.Context, o Options, name string, w waiting) error {
	r, c, err := newRequest(ctx, o, name)
	if err != nil {
		return err
	}
	target, err := u.resolved(ctx, r.c, c)
	if err != nil {
		return err
	}
	pod, err := r.startRehearsal(ctx, target)
	if err != nil {
		return err
	}
	defer func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), grace)
		defer cancel()
		if err := r.c.Delete(ctx, pod); client.IgnoreNotFound(err) != nil {
			r.say("Warning: delete the Pod %s yourself: %v", pod.Name, err)
		}
	}()
	result, err := r.awaitRehearsal(ctx, pod, w)
	if err != nil {
		return err
	}
	return r.reportRehearsal(ctx, target, pod, result)
}

// resolved returns a copy of the Cluster with the requested image as its imageName.
func (u upgrade) resolved(ctx context.Context, k client.Reader, c *api.Cluster) (*api.Cluster, error) {
	c = c.Resolved()
	if err := u.apply(c); err != nil || u.image != "" {
		return c, err
	}
	ref, local, global := c.Spec.ImageCatalogRef, &api.ImageCatalog{}, &api.ClusterImageCatalog{}
	key, catalog := client.ObjectKey{Namespace: c.Namespace, Name: ref.Name}, client.Object(local)
	if ref.Kind == api.KindClusterImageCatalog {
		key.Namespace, catalog = "", global
	}
	if err := k.Get(ctx, key, catalog); err != nil {
		return nil, fmt.Errorf("reading %s %s: %w; --image needs no catalog", ref.Kind, ref.Name, err)
	}
	for _, entry := range slices.Concat(local.Spec.Images, global.Spec.Images) {
		if entry.Series == u.series {
			return c, upgrade{image: entry.Image}.apply(c)
		}
	}
	return nil, fmt.Errorf("%s %s has no series %s: add it, or use --image", ref.Kind, ref.Name, u.series)
}

func (r *request) startRehearsal(ctx context.Context, c *api.Cluster) (*corev1.Pod, error) {
	pods, err := instancePods(ctx, r.c, c)
	if err != nil {
		return nil, permitted(fmt.Errorf("listing Pods: %w", err), "list Pods")
	}
	primary := slices.IndexFunc(pods, func(p corev1.Pod) bool { return p.Name == c.Status.CurrentPrimary })
	if primary < 0 {
		return nil, fmt.Errorf("%s has no running primary; see kubectl cnmsql status %s", c.Name, c.Name)
	}
	read := r.o.definitions
	if read == nil {
		read = r.readDefinitions
	}
	definitions, err := read(ctx, c, &pods[primary])
	if err != nil {
		return nil, fmt.Errorf("reading the definitions: %w", err)
	}
	trial := func(size corev1.ResourceRequirements) *corev1.Pod {
		return objects.TrialPod(c, newestPodOptions(pods), size)
	}
	pod, err := launch.Start(ctx, r.c, c, trial, c.Name+"-check-"+strings.ToLower(rand.Text()[:5]), definitions)
	return pod, permitted(err, "create the Pod and the Secrets of the check")
}

type definitionsFunc func(context.Context, *api.Cluster, *corev1.Pod) (rehearsal.Definitions, error)

func (r *request) readDefinitions(ctx context.Context, c *api.Cluster, pod *corev1.Pod) (none rehearsal.Definitions, err error) {
	identity, err := (&observer{c: r.c}).identity(ctx, c)
	if err != nil {
		return none, permitted(err, "read the Secret "+c.ClientTLSSecretName())
	}
	dial, err := r.o.Dial()
	if err != nil {
		return none, err
	}
	caller, err := ask.NewClient(identity, func(ctx context.Context, instance string) (net.Conn, error) {
		return dial(ctx, pod.Namespace, instance, api.PortControl)
	})
	if err != nil {
		return none, err
	}
	const sayEvery = 15 * time.Second
	said := r.o.Now()
	return launch.Fetch(ctx, caller, pod.Name, func(p rehearsal.Progress) {
		if now := r.o.Now(); now.Sub(said) >= sayEvery {
			said = now
			r.say("Reading the definitions: %s", p)
		}
	})
}

func (r *request) awaitRehearsal(ctx context.Context, pod *corev1.Pod, w waiting) (*rehearsal.Result, error) {
	var state rehearsal.State
	var running bool
	key := client.ObjectKeyFromObject(pod)
	see := func(ctx context.Context) (bool, string, error) {
		now := &corev1.Pod{}
		err := r.c.Get(ctx, key, now)
		if running = now.Status.Phase == corev1.PodRunning; err != nil {
			return false, "", err
		}
		trouble, _ := facts.PodTrouble(now, r.o.Now())
		if state = launch.Read(now, trouble); state.Trouble != "" {
			return state.Result != nil, "the Pod " + key.Name + " does not run: " + state.Trouble, nil
		}
		return state.Result != nil, "Rehearsing in the Pod " + key.Name, nil
	}
	err := w.until(ctx, r.o.Out, "", see)
	// A running Pod ends by itself if it stalls, so only the user's own timeout stops it.
	for ExitCode(err) == ExitTimeUp && running && !w.explicit {
		err = w.until(ctx, r.o.Out, "", see)
	}
	switch {
	case ctx.Err() != nil:
		return nil, interruption{errors.New("interrupted: the check stops")}
	case ExitCode(err) == ExitTimeUp:
		return nil, timeUpf("the check did not finish within %s: raise the limit with --wait --timeout", w.timeout)
	}
	return state.Result, err
}

func (r *request) reportRehearsal(ctx context.Context, c *api.Cluster, pod *corev1.Pod, result *rehearsal.Result) error {
	if result.Error != "" {
		return fmt.Errorf("the check did not finish: %s", result.Error)
	}
	text, blocked := r.rehearsalFindings(ctx, pod, result), len(result.Problems) > 0
	present, unknown := flavor.Detect(c.Status.ServerVersion)
	if next, err := flavor.Detect(result.Version); err == nil && unknown == nil && next.OnDataOf(present) != "" {
		text, blocked = text+"✗ "+next.OnDataOf(present)+"\n", true
	}
	if !blocked {
		text += "✓ No definition prevents the upgrade to " + c.WantedImage() + "\n"
	}
	// Lines are not wrapped, so that names can be copied.
	on := r.o.screen()
	on.Width = 0
	if _, err := fmt.Fprint(r.o.Out, on.Fit(text+"Not checked: the rows, and the queries of your applications.\n")); err != nil || !blocked {
		return err
	}
	return fmt.Errorf("%s is not ready for %s; nothing was changed", c.Name, c.WantedImage())
}

// rehearsalFindings returns a line for each finding.
func (r *request) rehearsalFindings(ctx context.Context, pod *corev1.Pod, result *rehearsal.Result) string {
	var text strings.Builder
	for _, p := range result.Problems {
		fmt.Fprintln(&text, "✗", p)
	}
	for _, w := range result.Warnings {
		fmt.Fprintln(&text, "!", w)
	}
	if !result.Shortened {
		return text.String()
	}
	var all []byte
	log, err := r.o.Logs(ctx, client.ObjectKeyFromObject(pod), &corev1.PodLogOptions{Container: podlayout.ContainerMySQL})
	if err == nil {
		defer func() { _ = log.Close() }()
		all, err = io.ReadAll(log)
	}
	if err != nil {
		return fmt.Sprintf("%sThe list is shortened, because the Pod's log is unreadable: %v\n", &text, err)
	}
	isProgress := func(line string) bool { return strings.HasPrefix(line, rehearsal.ProgressMark) }
	return strings.Join(slices.DeleteFunc(strings.SplitAfter(string(all), "\n"), isProgress), "")
}
