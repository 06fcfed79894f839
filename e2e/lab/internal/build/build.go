package build

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"cnmsql.co/operator/e2e/lab/internal/image"
)

// Options configures a build.
type Options struct {
	// Source is the directory of the lab's sources, that of components/ and mysql/.
	Source string
	// Cache is the directory of all results.
	Cache string
	// Kubernetes is the version to use, such as 1.33. Empty is the default.
	Kubernetes string
	// RefreshMySQL asks Debian for a newer MySQL than the one in the cache.
	RefreshMySQL bool
	// Prune removes results that this build did not use.
	Prune bool
	// Say reports a slow step.
	Say func(format string, args ...any)
}

// Result is what a lab runs from. All paths are absolute.
type Result struct {
	// Bin holds the programs, Images the archives.
	Bin, Images string
	// MySQLRoot is the unpacked root filesystem; MySQLVersion is such as 9.7.4-2.
	MySQLRoot, MySQLVersion string
	// Kubernetes is the full version.
	Kubernetes string
}

type builder struct {
	Options
	cache cache
	goVer string
}

// output is a directory in the cache. files maps the name of each program in the lab to a file in it.
type output struct {
	dir   string
	files map[string]string
}

// Run updates the cache and returns the paths of the results. It downloads while it compiles. If nothing has changed,
// it only hashes the sources.
func Run(ctx context.Context, o Options) (Result, error) {
	b, unlock, err := open(ctx, o)
	if err != nil {
		return Result{}, err
	}
	defer unlock()
	p, err := b.plan(ctx)
	if err != nil {
		return Result{}, err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var compiled []output
	var wg sync.WaitGroup
	wg.Go(func() {
		var err error
		if compiled, err = b.compileAll(ctx, p.parts); err != nil {
			cancel(err)
		}
	})
	res, downloaded, err := b.fetch(ctx, p)
	if err != nil {
		cancel(err)
	}
	wg.Wait()
	if err := context.Cause(ctx); err != nil {
		return Result{}, err
	}
	outputs := slices.Concat(downloaded, compiled)
	if res, err = b.assemble(res, outputs); err != nil || !o.Prune {
		return res, err
	}
	keep := []string{filepath.Dir(res.MySQLRoot), filepath.Dir(res.Bin)}
	for _, out := range outputs {
		keep = append(keep, out.dir)
	}
	return res, b.cache.prune(keep, o.Say)
}

// Fetch downloads what Run needs, Go modules included, and compiles nothing.
func Fetch(ctx context.Context, o Options) error {
	b, unlock, err := open(ctx, o)
	if err != nil {
		return err
	}
	defer unlock()
	p, err := b.plan(ctx)
	if err != nil {
		return err
	}
	if _, _, err := b.fetch(ctx, p); err != nil {
		return err
	}
	for _, part := range p.parts {
		kind, k, err := b.partPlace(part)
		if err != nil {
			return err
		}
		if b.cache.has(kind, k) {
			continue
		}
		args := []string{"list", "-deps"} // downloads only the modules that are imported
		for _, g := range part.programs {
			args = append(args, g.pkg)
		}
		if err := b.goIn(ctx, part, args); err != nil {
			return err
		}
	}
	return nil
}

// plan chooses the sources of the programs, and installs what the machine lacks to run them.
func (b *builder) plan(ctx context.Context) (plan, error) {
	p, err := choose(b.Kubernetes, b.available)
	if err != nil {
		return plan{}, err
	}
	return p, install(ctx, b.Say, runtimePackages...)
}

func (b *builder) fetch(ctx context.Context, p plan) (Result, []output, error) {
	res, err := b.mysql(ctx)
	if err != nil {
		return Result{}, nil, err
	}
	res.Kubernetes = p.kubernetes
	outputs, err := b.downloadAll(ctx, p.downloads)
	return res, outputs, err
}

// MySQL brings only the MySQL root filesystem up to date.
func MySQL(ctx context.Context, o Options) (Result, error) {
	b, unlock, err := open(ctx, o)
	if err != nil {
		return Result{}, err
	}
	defer unlock()
	return b.mysql(ctx)
}

func open(ctx context.Context, o Options) (*builder, func(), error) {
	b := &builder{Options: o, cache: cache{o.Cache}}
	c := exec.CommandContext(ctx, "go", "env", "GOVERSION")
	c.Dir = filepath.Join(o.Source, "components", "kubernetes")
	out, err := c.Output()
	if err != nil {
		return nil, nil, fmt.Errorf("read the Go version: %w", err)
	}
	b.goVer = strings.TrimSpace(string(out))
	unlock, err := b.cache.lock(o.Say)
	return b, unlock, err
}

// timed runs a step and reports how long it took.
func (b *builder) timed(what string, step func() error) error {
	b.Say("%s ...", what)
	t := time.Now()
	if err := step(); err != nil {
		return err
	}
	b.Say("%s: done in %.1f s", what, time.Since(t).Seconds())
	return nil
}

// partPlace is the kind and key of a part in the cache.
func (b *builder) partPlace(p part) (kind, k string, err error) {
	k, err = key(os.DirFS(filepath.Join(b.Source, "components", p.name)), b.goVer, p.text())
	return "parts/" + p.name, k, err
}

// compileAll builds the parts that the cache lacks.
func (b *builder) compileAll(ctx context.Context, parts []part) ([]output, error) {
	var outputs []output
	for _, p := range parts {
		kind, k, err := b.partPlace(p)
		if err == nil && !b.cache.has(kind, k) {
			err = b.cache.put(kind, k, func(dir string) error { return b.compile(ctx, p, dir) })
		}
		if err != nil {
			return nil, fmt.Errorf("build %s: %w", p.name, err)
		}
		outputs = append(outputs, output{dir: b.cache.path(kind, k), files: p.files()})
	}
	return outputs, nil
}

func (b *builder) compile(ctx context.Context, p part, dir string) error {
	if p.packaged && !hasMicromamba() {
		b.Say("compiling %s, which takes minutes; with micromamba on the PATH, it is installed from conda-forge in seconds", p.name)
	}
	for _, g := range p.programs {
		if err := b.timed(g.what(p.name), func() error { return b.goIn(ctx, p, g.args(dir)) }); err != nil {
			return err
		}
	}
	return nil
}

// goIn runs go in the module of a part.
func (b *builder) goIn(ctx context.Context, p part, args []string) error {
	c := exec.CommandContext(ctx, "go", args...)
	c.Dir = filepath.Join(b.Source, "components", p.name)
	// The compiler trades memory for time.
	c.Env = slices.Concat([]string{"GOGC=off", "GOMEMLIMIT=1GiB"}, os.Environ(), goEnv)
	c.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} // it must not write after the cache has a new owner
	if out, err := c.CombinedOutput(); err != nil {
		return fmt.Errorf("go %s %s: %w\n%s", args[0], args[len(args)-1], err, out)
	}
	return nil
}

// mysql builds the root filesystem unless the cache has one from the same script.
func (b *builder) mysql(ctx context.Context) (Result, error) {
	src := filepath.Join(b.Source, "mysql")
	k, err := key(os.DirFS(src))
	if err != nil {
		return Result{}, err
	}
	if !b.cache.has("mysql", k) || b.RefreshMySQL {
		err := b.cache.put("mysql", k, func(dir string) error {
			return b.timed("MySQL from Debian's packages", func() error {
				if out, err := exec.CommandContext(ctx, filepath.Join(src, "rootfs.sh"), dir).CombinedOutput(); err != nil {
					return fmt.Errorf("create the MySQL root filesystem: %w\n%s", err, out)
				}
				return nil
			})
		})
		if err != nil {
			return Result{}, err
		}
	}
	dir := b.cache.path("mysql", k)
	v, err := os.ReadFile(filepath.Join(dir, "version"))
	if err != nil {
		return Result{}, fmt.Errorf("read MySQL's version: %w", err)
	}
	return Result{MySQLRoot: filepath.Join(dir, "rootfs"), MySQLVersion: strings.TrimSpace(string(v))}, nil
}

// assemble makes the one directory that a lab runs from: all programs, linked,
// and the images made from them.
func (b *builder) assemble(res Result, outputs []output) (Result, error) {
	texts := []string{imagesText(res.MySQLVersion)}
	for _, o := range outputs {
		texts = append(texts, fmt.Sprint(filepath.Base(o.dir), o.files))
	}
	k, err := key(os.DirFS(filepath.Join(b.Source, "mysql")), texts...)
	if err != nil {
		return Result{}, err
	}
	out := b.cache.path("lab", k)
	res.Bin, res.Images = filepath.Join(out, "bin"), filepath.Join(out, "images")
	if b.cache.has("lab", k) {
		return res, nil
	}
	return res, b.cache.put("lab", k, func(dir string) error {
		bin, imgs := filepath.Join(dir, "bin"), filepath.Join(dir, "images")
		if err := os.Mkdir(imgs, 0o755); err != nil {
			return fmt.Errorf("create the lab's directory: %w", err)
		}
		if err := linkAll(outputs, bin); err != nil {
			return err
		}
		return b.writeImages(imgs, images(sources{bin: bin, mysqlRoot: res.MySQLRoot, mysqlVersion: res.MySQLVersion}))
	})
}

func (b *builder) writeImages(dir string, specs map[string]image.Spec) error {
	var names []string
	for n := range specs {
		names = append(names, n)
	}
	slices.Sort(names)
	return b.timed(fmt.Sprintf("%d images", len(names)), func() error {
		for _, n := range names {
			if err := image.Write(filepath.Join(dir, n), specs[n]); err != nil {
				return err
			}
		}
		return nil
	})
}
