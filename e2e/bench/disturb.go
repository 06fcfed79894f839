package main

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// way is a fault or a planned change of the primary.
type way struct {
	// prepare, if set, establishes the way's preconditions before the writers start.
	prepare func(ctx context.Context) error
	// do injects the fault. other is an instance that is not the primary.
	do func(ctx context.Context, t *timeline, primary, other string) error
	// heal, if set, repairs the fault after another instance has been promoted and accepts writes.
	heal func(ctx context.Context, primary string) error
	// cleanUp, if set, repairs the fault after a failed run, so that the next run finds a whole lab.
	cleanUp func(ctx context.Context) error
	// mayResume is set if the primary can be back in a new Pod before a replica is promoted.
	mayResume bool
	// ofReplica is set if the fault is the other instance's, and the primary stays.
	ofReplica bool
}

// doing adapts a function that needs only the Pod to way.do.
func doing(end func(ctx context.Context, pod string) error) func(context.Context, *timeline, string, string) error {
	return func(ctx context.Context, _ *timeline, primary, _ string) error { return end(ctx, primary) }
}

func podKey(pod string) client.ObjectKey { return client.ObjectKey{Namespace: namespace, Name: pod} }

func (b *bench) killServer(ctx context.Context, pod string) error {
	return b.e.KillServer(ctx, podKey(pod))
}

func (b *bench) killContainer(ctx context.Context, pod string) error {
	return b.e.KillContainer(ctx, podKey(pod))
}

// deletePod deletes a Pod with its grace period, as kubectl does.
func (b *bench) deletePod(ctx context.Context, pod string) error {
	_, err := b.e.Kubectl(ctx, "-n", namespace, "delete", "pod", pod, "--wait=false")
	return err
}

// forceDeletePod removes the Pod object at once. Its processes run on until the kubelet kills them.
func (b *bench) forceDeletePod(ctx context.Context, pod string) error {
	_, err := b.e.Kubectl(ctx, "-n", namespace, "delete", "pod", pod, "--force", "--grace-period=0", "--wait=false")
	return err
}

// hungry touches 128 MiB once.
const hungry = "dd if=/dev/zero of=/dev/null bs=128M count=1"

// exhaustMemory lowers the memory limit of a Pod's container to its usage, and allocates more in it until the kernel
// kills the largest process, mysqld. With cgroup v2 the kernel kills the whole container.
func (b *bench) exhaustMemory(ctx context.Context, pod string) error {
	g, err := b.cgroup(ctx, pod)
	if err != nil {
		return err
	}
	before, err := g.kills(ctx)
	if err != nil {
		return err
	}
	if err := g.limit(ctx); err != nil {
		return err
	}
	_, fed := b.e.Kubectl(ctx, "-n", namespace, "exec", pod, "-c", "mysql", "--", "sh", "-c", hungry)
	if err := g.unlimit(ctx); err != nil {
		return err
	}
	after, err := g.kills(ctx)
	switch {
	case err != nil:
		return nil //nolint:nilerr // the container has ended, and its cgroup with it
	case after == before:
		return errors.Join(fmt.Errorf("the kernel ended nothing in %s", pod), fed)
	}
	return nil
}

// memory is the cgroup of a container.
type memory struct {
	b *bench
	// node and dir locate the cgroup. File names and keys differ between cgroup versions.
	node, dir           string
	max, unlimited      string
	anonymous, killFile string
}

func (b *bench) cgroup(ctx context.Context, pod string) (*memory, error) {
	p := &corev1.Pod{}
	if err := b.e.Client.Get(ctx, podKey(pod), p); err != nil {
		return nil, fmt.Errorf("reading Pod %s: %w", pod, err)
	}
	for _, s := range p.Status.ContainerStatuses {
		id, ok := strings.CutPrefix(s.ContainerID, "containerd://")
		if !ok || s.Name != "mysql" {
			continue
		}
		out, err := b.e.Lab.Exec(ctx, p.Spec.NodeName, "sh", "-c", `for d in /sys/fs/cgroup/memory /sys/fs/cgroup; do [ -d $d ] && find $d -name "$1" && break; done`, "sh", id)
		if err != nil {
			return nil, fmt.Errorf("looking for the cgroup of %s: %w", pod, err)
		}
		dir := strings.TrimSpace(out)
		switch {
		case dir == "":
		case strings.HasPrefix(dir, "/sys/fs/cgroup/memory/"):
			return &memory{b, p.Spec.NodeName, dir, "memory.limit_in_bytes", "-1", "rss", "memory.oom_control"}, nil
		default:
			return &memory{b, p.Spec.NodeName, dir, "memory.max", "max", "anon", "memory.events"}, nil
		}
	}
	return nil, fmt.Errorf("the Pod %s has no running container with a cgroup", pod)
}

// read returns a value from a file of names and numbers.
func (g *memory) read(ctx context.Context, file, name string) (int64, error) {
	out, err := g.b.e.Lab.Exec(ctx, g.node, "cat", g.dir+"/"+file)
	if err != nil {
		return 0, err
	}
	for line := range strings.Lines(out) {
		if f := strings.Fields(line); len(f) == 2 && f[0] == name {
			return strconv.ParseInt(f[1], 10, 64)
		}
	}
	return 0, fmt.Errorf("%s/%s says nothing of %s", g.dir, file, name)
}

func (g *memory) kills(ctx context.Context) (int64, error) {
	return g.read(ctx, g.killFile, "oom_kill")
}

// limit leaves 16 MiB above the processes' usage. The kernel reclaims what it can first.
func (g *memory) limit(ctx context.Context) error {
	used, err := g.read(ctx, "memory.stat", g.anonymous)
	if err != nil {
		return err
	}
	return g.write(ctx, strconv.FormatInt(used+16<<20, 10))
}

func (g *memory) unlimit(ctx context.Context) error { return g.write(ctx, g.unlimited) }

// write sets the limit. It succeeds if the cgroup no longer exists.
func (g *memory) write(ctx context.Context, limit string) error {
	_, err := g.b.e.Lab.Exec(ctx, g.node, "sh", "-c", `[ ! -d "$1" ] || echo "$2" > "$1/$3"`, "sh", g.dir, limit, g.max)
	if err != nil {
		return fmt.Errorf("limiting the memory of a container: %w", err)
	}
	return nil
}
