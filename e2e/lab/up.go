package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"cnmsql.co/operator/e2e/lab/internal/build"
	"cnmsql.co/operator/e2e/lab/internal/config"
	"cnmsql.co/operator/e2e/lab/internal/host"
	"cnmsql.co/operator/e2e/lab/internal/inside"
	"cnmsql.co/operator/e2e/lab/internal/pki"
	"cnmsql.co/operator/e2e/lab/internal/proc"
	"cnmsql.co/operator/e2e/lab/internal/state"
)

// upOptions are the flags of up.
type upOptions struct {
	nodes       int
	certManager bool
	// volumes is how large a node's file system for volumes is, 0 if it is a directory of this machine's disk.
	volumes int64
	// inMemory keeps everything that the lab writes in memory.
	inMemory bool
	// restartDelay is the longest restart backoff of a container; 0 means the Kubernetes default.
	restartDelay time.Duration
	// proxySync is kube-proxy's minimum sync period; 0 means the Kubernetes default.
	proxySync time.Duration
	// withoutAddons leaves out DNS, volumes and cert-manager.
	withoutAddons bool
	// built is a directory with bin and images to use instead of the cache.
	built string
}

func parseUp(args []string) (upOptions, error) {
	fs := flags("up")
	nodes := fs.Int("nodes", 1, fmt.Sprintf("number of nodes, 1 to %d", config.MaxNodes))
	without := fs.Bool("without-cert-manager", false, "leave cert-manager out")
	volumes := fs.Int64("volumes", 0, "total size of a node's volumes in `MiB`; 0 for no limit")
	inMemory := fs.Bool("in-memory", false, "keep everything that the lab writes in memory: about 1 GiB per node, plus the data in the volumes")
	delay := fs.Duration("restart-delay", 0, "the longest restart backoff `time` of a crashing container, from 1s to 300s; 0 for the Kubernetes default")
	sync := fs.Duration("proxy-sync", 0, "the minimum `time` between two syncs of kube-proxy, up to 10s; 0 for the Kubernetes default of 1s")
	bare := fs.Bool("without-addons", false, "leave out DNS, volumes and cert-manager")
	built := fs.String("built", "", "build nothing: use bin and images in this `directory`")
	if err := fs.Parse(args); err != nil {
		return upOptions{}, err
	}
	if *sync < 0 || *sync > 10*time.Second {
		return upOptions{}, fmt.Errorf("%w: --proxy-sync is 0 to 10s", errUsage)
	}
	if *volumes < 0 || *delay < 0 || *delay > 300*time.Second || (*delay > 0 && *delay < time.Second) {
		return upOptions{}, fmt.Errorf("%w: --volumes is 0 or more, --restart-delay 0 or 1s to 300s", errUsage)
	}
	if fs.NArg() > 0 {
		return upOptions{}, fmt.Errorf("%w: lab up takes flags only, not %q", errUsage, fs.Arg(0))
	}
	if *nodes < 1 || *nodes > config.MaxNodes {
		return upOptions{}, fmt.Errorf("%w: --nodes is 1 to %d", errUsage, config.MaxNodes)
	}
	return upOptions{
		nodes: *nodes, certManager: !*without, volumes: *volumes, inMemory: *inMemory, restartDelay: *delay, proxySync: *sync,
		withoutAddons: *bare, built: *built,
	}, nil
}

func up(ctx context.Context, l lab, args []string) error {
	o, err := parseUp(args)
	if err != nil {
		return err
	}
	say := reporter()
	if _, err := l.rootPID(); err == nil && !l.startWasAbandoned() {
		return l.grow(ctx, o, say)
	}
	if err := l.clearPrevious(say); err != nil {
		return err
	}
	built, err := l.build(ctx, o, say)
	if err != nil {
		return err
	}
	if err := host.FilterBridges(ctx); err != nil {
		return err
	}
	ln, err := listenLocal(ctx, "127.0.0.1:0")
	if err != nil {
		return err
	}
	defer ln.Close()
	if err := l.prepare(o, built, ln.Addr()); err != nil {
		return fmt.Errorf("prepare the lab: %w", err)
	}
	say("keys and configuration written")
	marker, err := l.markStarting()
	if err != nil {
		return err
	}
	defer marker.Close()
	if err := l.startRoot(o.nodes); err != nil {
		return err
	}
	if err := l.settle(ctx, o, ln, say); err != nil {
		return fmt.Errorf("%w\nthe lab is not ready: its logs are in %s and %s; lab down cleans up",
			err, l.dir.Path("log"), l.dir.Path("n1", "log"))
	}
	say("ready: export KUBECONFIG=%s", l.dir.Kubeconfig())
	return os.Remove(marker.Name())
}

func (l lab) build(ctx context.Context, o upOptions, say func(string, ...any)) (build.Result, error) {
	if o.built == "" {
		return build.Run(ctx, l.buildOptions(say))
	}
	dir, err := filepath.Abs(o.built)
	r := build.Result{Bin: filepath.Join(dir, "bin"), Images: filepath.Join(dir, "images"), Kubernetes: l.settings.Kubernetes}
	if err == nil {
		_, err = os.Stat(filepath.Join(r.Bin, "kubelet"))
	}
	if err != nil {
		return r, fmt.Errorf("--built: %w", err)
	}
	return r, nil
}

// clearPrevious refuses to start a second lab, and removes the remains of a crashed one.
func (l lab) clearPrevious(say func(string, ...any)) error {
	if _, err := os.Stat(l.dir.RootID()); err == nil {
		say("clearing what an earlier lab left in %s", l.dir)
		return l.clean(say)
	}
	if pids := host.Processes(); len(pids) > 0 {
		return fmt.Errorf("another lab runs on this machine, with another LAB_DIR (process %d)", pids[0])
	}
	return nil
}

// prepare writes everything that the lab's processes read, also those of nodes that are added later.
func (l lab) prepare(o upOptions, built build.Result, outside net.Addr) error {
	if err := os.MkdirAll(string(l.dir), 0o700); err != nil {
		return err
	}
	if o.inMemory {
		// down unmounts whatever is there, also after a crash.
		if err := syscall.Mount("cnmsql-lab", string(l.dir), "tmpfs", 0, "mode=0700,size=75%"); err != nil {
			return fmt.Errorf("keep %s in memory: %w", l.dir, err)
		}
	}
	if err := errors.Join(host.SaveSysctls(l.dir.Sysctls()), l.saveSettings(built.Kubernetes)); err != nil {
		return err
	}
	for link, to := range map[string]string{l.dir.BinLink(): built.Bin, l.dir.ImagesLink(): built.Images} {
		if err := errors.Join(os.RemoveAll(link), os.Symlink(to, link)); err != nil {
			return err
		}
	}
	files, err := pki.Files(time.Now(), outside.String())
	if err != nil {
		return err
	}
	for n := config.Node(1); n <= config.MaxNodes; n++ {
		fs, err := config.Files(config.Places{State: string(l.dir), Bin: l.dir.BinLink(), RestartDelay: o.restartDelay, ProxySync: o.proxySync}, n)
		if err != nil {
			return err
		}
		for name, b := range fs {
			if filepath.Ext(name) == ".conflist" {
				name = filepath.Join("cni", name)
			}
			files[filepath.Join(n.Name(), name)] = b
		}
	}
	for name, b := range files {
		if err := state.Write(l.dir.Path(name), b, 0o600); err != nil {
			return err
		}
	}
	return l.limitVolumes(o)
}

// limitVolumes makes a file system for each node's volumes.
func (l lab) limitVolumes(o upOptions) error {
	if o.volumes == 0 {
		return nil
	}
	for n := config.Node(1); n <= config.MaxNodes; n++ {
		image := l.dir.Path(n.Name(), inside.VolumesImage)
		if err := os.WriteFile(image, nil, 0o600); err != nil {
			return err
		}
		if err := os.Truncate(image, o.volumes<<20); err != nil {
			return err
		}
		if out, err := exec.Command("mkfs.ext4", "-q", "-m", "0", image).CombinedOutput(); err != nil { //nolint:noctx // short
			return fmt.Errorf("create a file system for the volumes of %s: %w: %s", n.Name(), err, out)
		}
	}
	return nil
}

func (l lab) startRoot(nodes int) error {
	self, err := os.Executable()
	if err != nil {
		return fmt.Errorf("start the root: %w", err)
	}
	if err := os.MkdirAll(l.dir.Path("log"), 0o755); err != nil {
		return fmt.Errorf("start the root: %w", err)
	}
	log, err := os.Create(l.dir.Log("root"))
	if err != nil {
		return fmt.Errorf("start the root: %w", err)
	}
	defer log.Close()
	c := exec.Command(self, initRoot, string(l.dir), strconv.Itoa(nodes)) //nolint:noctx // it outlives this command
	c.Stdout, c.Stderr = log, log
	c.Env = []string{
		"PATH=" + l.dir.BinLink() + ":/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME=/root",
		// Garbage collection takes a seventh of the API server's CPU. Allow each process up to 1 GiB instead.
		"GOGC=1000", "GOMEMLIMIT=1GiB",
	}
	c.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Cloneflags: inside.Namespaces}
	return l.launch(c, l.dir.RootID())
}

// settle starts everything that runs in the cluster, in parallel where possible, and waits until it works.
func (l lab) settle(ctx context.Context, o upOptions, ln *net.TCPListener, say func(string, ...any)) error {
	w, a, err := l.waiter(say)
	if err != nil {
		return err
	}
	if err := w.until(ctx, "control socket", time.Minute, func(context.Context) error { _, err := os.Stat(l.dir.Socket()); return err }); err != nil {
		return err
	}
	if err := l.startForwarder(ln); err != nil {
		return err
	}
	if err := w.until(ctx, "apiserver ready", 3*time.Minute, a.ready); err != nil {
		return err
	}
	if o.withoutAddons {
		return w.all(ctx, l.nodeConditions(a, o.nodes))
	}
	if err := l.applyAddons(ctx, o.certManager); err != nil {
		return err
	}
	say("addons applied")
	return w.all(ctx, l.conditions(a, o))
}

func (l lab) applyAddons(ctx context.Context, certManager bool) error {
	dns, err := os.ReadFile(filepath.Join(l.source, "manifests", "coredns.yaml"))
	if err != nil {
		return fmt.Errorf("apply the addons: %w", err)
	}
	argv := append(l.kubectl(), "apply", "--server-side", "--validate=ignore", "-f", "-")
	names := []string{"local-path.yaml"}
	if certManager {
		names = append(names, "cert-manager.yaml")
	}
	for _, n := range names {
		argv = append(argv, "-f", filepath.Join(l.source, "manifests", n))
	}
	c := exec.CommandContext(ctx, argv[0], argv[1:]...)
	c.Stdin = strings.NewReader(l.settings.fill(string(dns)))
	if out, err := c.CombinedOutput(); err != nil {
		return fmt.Errorf("apply the addons: %w\n%s", err, out)
	}
	return nil
}

// condition is something that up waits for.
type condition struct {
	what string
	met  func(context.Context) error
}

func (l lab) conditions(a *api, o upOptions) []condition {
	cs := append(l.nodeConditions(a, o.nodes), []condition{
		{"default service account", func(ctx context.Context) error {
			return a.call(ctx, "/api/v1/namespaces/default/serviceaccounts/default", "", nil)
		}},
		{"DNS available", func(ctx context.Context) error { return a.deploymentAvailable(ctx, "kube-system", "coredns") }},
		{"volumes available", func(ctx context.Context) error {
			return a.deploymentAvailable(ctx, "local-path-storage", "local-path-provisioner")
		}},
	}...)
	if o.certManager {
		cs = append(cs, condition{"cert-manager serves", a.certManagerServes})
	}
	return cs
}

// nodeConditions returns the conditions that the nodes must reach.
func (l lab) nodeConditions(a *api, nodes int) []condition {
	return []condition{
		{fmt.Sprintf("%d nodes Ready", nodes), func(ctx context.Context) error { return a.readyNodes(ctx, nodes) }},
		{"images imported", func(context.Context) error { return l.imagesImported(nodes) }},
	}
}

func (l lab) imagesImported(nodes int) error {
	for n := config.Node(1); int(n) <= nodes; n++ {
		if _, err := os.Stat(l.dir.Path(n.Name(), inside.ImagesDone)); err != nil {
			return fmt.Errorf("%s has not imported all images", n.Name())
		}
	}
	return nil
}

// waiter waits for conditions as long as the root lives.
type waiter struct {
	mu    sync.Mutex
	say   func(string, ...any)
	alive func() bool
}

// waiter returns a waiter and an API client for this lab.
func (l lab) waiter(say func(string, ...any)) (*waiter, *api, error) {
	a, err := l.api()
	if err != nil {
		return nil, nil, err
	}
	id, err := proc.ReadIdentity(l.dir.RootID())
	if err != nil {
		return nil, nil, err
	}
	return &waiter{say: say, alive: id.Alive}, a, nil
}

// until polls met until it returns nil. After limit, it returns met's last error.
func (w *waiter) until(ctx context.Context, what string, limit time.Duration, met func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	tick := time.NewTicker(200 * time.Millisecond)
	defer tick.Stop()
	var last error
	for {
		err := met(ctx)
		if ctx.Err() == nil || last == nil {
			last = err // a timeout error would hide the cause
		}
		if err == nil {
			w.mu.Lock()
			defer w.mu.Unlock()
			w.say("%s", what)
			return nil
		}
		if !w.alive() {
			return fmt.Errorf("the lab ended while it was waited for: %s", what)
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("waited %v for: %s: %w", limit, what, last)
		case <-tick.C:
		}
	}
}

// all waits for all conditions at once.
func (w *waiter) all(ctx context.Context, cs []condition) error {
	errs := make([]error, len(cs))
	var wg sync.WaitGroup
	for i, c := range cs {
		wg.Go(func() { errs[i] = w.until(ctx, c.what, 5*time.Minute, c.met) })
	}
	wg.Wait()
	return errors.Join(errs...)
}
