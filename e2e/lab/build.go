package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"time"

	"cnmsql.co/operator/e2e/lab/internal/build"
)

// reporter returns a function that prints lines with the elapsed time.
func reporter() func(string, ...any) {
	t := time.Now()
	return func(format string, args ...any) {
		fmt.Printf("%7.1f s  %s\n", time.Since(t).Seconds(), fmt.Sprintf(format, args...))
	}
}

// flags makes a flag set whose errors are returned and whose help is one line.
func flags(name string) *flag.FlagSet {
	fs := flag.NewFlagSet("lab "+name, flag.ContinueOnError)
	return fs
}

func (l lab) buildOptions(say func(string, ...any)) build.Options {
	return build.Options{Source: l.source, Cache: l.cache, Kubernetes: l.settings.Kubernetes, Say: say}
}

func buildCommand(ctx context.Context, l lab, args []string) error {
	fs := flags("build")
	refresh := fs.Bool("refresh-mysql", false, "use a newer MySQL if Debian has one")
	prune := fs.Bool("prune", false, "then remove from the cache what this checkout does not use")
	fetch := fs.Bool("download-only", false, "download packages and Go modules, and compile nothing")
	if err := fs.Parse(args); err != nil {
		return err
	}
	say := reporter()
	o := l.buildOptions(say)
	o.RefreshMySQL, o.Prune = *refresh, *prune
	if *fetch {
		return build.Fetch(ctx, o)
	}
	r, err := build.Run(ctx, o)
	if err != nil {
		return err
	}
	say("Kubernetes %s", r.Kubernetes)
	say("programs in %s", r.Bin)
	say("images in   %s", r.Images)
	say("MySQL %s in %s", r.MySQLVersion, r.MySQLRoot)
	return nil
}

// quietly returns the options of a build whose result is printed. Progress goes to standard error.
func (l lab) quietly() build.Options {
	t := time.Now()
	return l.buildOptions(func(format string, args ...any) {
		fmt.Fprintf(os.Stderr, "%7.1f s  %s\n", time.Since(t).Seconds(), fmt.Sprintf(format, args...))
	})
}

func programs(ctx context.Context, l lab, _ []string) error {
	r, err := build.Run(ctx, l.quietly())
	if err != nil {
		return err
	}
	fmt.Println(r.Bin)
	return nil
}

func envtest(ctx context.Context, l lab, _ []string) error {
	dir, err := build.Envtest(ctx, l.quietly())
	if err != nil {
		return err
	}
	fmt.Println(dir)
	return nil
}

func mysqlRoot(ctx context.Context, l lab, _ []string) error {
	r, err := build.MySQL(ctx, l.quietly())
	if err != nil {
		return err
	}
	fmt.Println(r.MySQLRoot)
	return nil
}

func mysqlImage(ctx context.Context, l lab, args []string) error {
	archive, err := build.MySQLImage(ctx, l.quietly(), args[0])
	if err != nil {
		return err
	}
	fmt.Println(archive)
	return nil
}

func perconaToolkit(ctx context.Context, l lab, _ []string) error {
	dir, err := build.Toolkit(ctx, l.quietly())
	if err != nil {
		return err
	}
	fmt.Println(dir)
	return nil
}

func mariadbRoot(ctx context.Context, l lab, args []string) error {
	built, err := build.MariaDB(ctx, l.quietly(), args[0])
	if err != nil {
		return err
	}
	fmt.Println(built.Root)
	return nil
}

func mariadbImage(ctx context.Context, l lab, args []string) error {
	built, err := build.MariaDB(ctx, l.quietly(), args[0])
	if err != nil {
		return err
	}
	fmt.Println(built.Image)
	return nil
}
