package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"time"

	"go.uber.org/zap/zapcore"
	"golang.org/x/net/netutil"
	"golang.org/x/sync/errgroup"
	ctrl "sigs.k8s.io/controller-runtime"

	"cnmsql.co/operator/cmd/internal/program"
	"cnmsql.co/operator/internal/proxy"
	"cnmsql.co/operator/internal/proxy/watch"
)

// Limits of the proxy's probes and metrics.
const (
	proxyHTTPTimeout     = 5 * time.Second
	proxyHTTPConnections = 256
)

// proxyConfig holds the values of the proxy's flags.
type proxyConfig struct {
	proxy               proxy.Options
	watch               watch.Options
	listen, httpAddress string
}

func proxyCommand(args []string) error {
	c, err := parseProxy(args)
	if errors.Is(err, flag.ErrHelp) {
		return nil
	}
	if err != nil {
		return err
	}
	return runProxy(ctrl.SetupSignalHandler(), c)
}

func parseProxy(args []string) (c proxyConfig, err error) {
	flags := flag.NewFlagSet("operator proxy", flag.ContinueOnError)
	flags.StringVar(&c.watch.Cluster, "cluster", "", "the Cluster's name")
	flags.StringVar(&c.watch.Namespace, "namespace", "", "the Cluster's namespace")
	flags.StringVar(&c.watch.TrustDir, "trust-dir", "", "where the Secret <cluster>-trust is mounted")
	flags.Func("secret-dir", "`[USER=]DIR` where the Secret of an account whose sessions move is mounted; repeatable", func(value string) error {
		secret := proxy.LoginSecret{Dir: value}
		if at := strings.LastIndex(value, "="); at >= 0 {
			secret = proxy.LoginSecret{User: value[:at], Dir: value[at+1:]}
		}
		c.proxy.Secrets = append(c.proxy.Secrets, secret)
		return nil
	})
	flags.StringVar(&c.listen, "listen", "127.0.0.1:3306", "the loopback address for the application")
	flags.StringVar(&c.httpAddress, "http-address", ":9306", "the address for probes and metrics")
	flags.DurationVar(&c.proxy.HoldTimeout, "hold-timeout", proxy.DefaultHoldTimeout, "how long clients wait for a primary")
	flags.IntVar(&c.proxy.MaxConnections, "max-connections", proxy.DefaultMaxConnections, "the limit of client connections")
	flags.StringVar(&c.proxy.ClientCertDir, "client-cert-dir", "", "a directory with tls.crt and tls.key, for accounts with REQUIRE X509")
	flags.StringVar(&c.proxy.ListenCertDir, "listen-cert-dir", "", "a directory with tls.crt and tls.key, for applications that verify the server")
	if err := flags.Parse(args); err != nil {
		return c, err
	}
	c.proxy.CAFile = filepath.Join(c.watch.TrustDir, "servers.crt")
	listen, err := netip.ParseAddrPort(c.listen)
	switch {
	case flags.NArg() > 0:
		return c, fmt.Errorf("unexpected argument %q; see operator proxy -help", flags.Arg(0))
	case c.watch.Cluster == "" || c.watch.Namespace == "" || c.watch.TrustDir == "":
		return c, errors.New("--cluster, --namespace and --trust-dir are required; kubectl cnmsql proxy patch sets them")
	case err != nil || !listen.Addr().IsLoopback():
		return c, fmt.Errorf("--listen %s: use a loopback address such as 127.0.0.1:3306, because clients share this Pod's address and certificate", c.listen)
	case c.proxy.HoldTimeout <= 0 || c.proxy.MaxConnections <= 0:
		return c, errors.New("--hold-timeout and --max-connections must be positive")
	}
	return c, nil
}

func runProxy(ctx context.Context, c proxyConfig) error {
	log := program.Logger(zapcore.InfoLevel, os.Stderr).WithValues("cluster", c.watch.Cluster)
	c.proxy.Log, c.watch.Log = log, log
	p, err := proxy.New(c.proxy)
	if err != nil {
		return err
	}
	clients, err := (&net.ListenConfig{KeepAlive: -1}).Listen(ctx, "tcp", c.listen)
	if err != nil {
		return fmt.Errorf("--listen: %w; choose a port that is free in this Pod", err)
	}
	probes, err := (&net.ListenConfig{}).Listen(ctx, "tcp", c.httpAddress)
	if err != nil {
		return fmt.Errorf("--http-address: %w; choose a port that is free in this Pod", err)
	}
	log.Info("Listening", "address", c.listen, "version", program.Version())
	server := &http.Server{Handler: p.Handler(), ReadTimeout: proxyHTTPTimeout, WriteTimeout: proxyHTTPTimeout, MaxHeaderBytes: 16 << 10}
	group, ctx := errgroup.WithContext(ctx)
	context.AfterFunc(ctx, func() { _ = server.Close() })
	group.Go(func() error { return server.Serve(netutil.LimitListener(probes, proxyHTTPConnections)) })
	group.Go(func() error { return p.Serve(ctx, clients) })
	group.Go(func() error { return watch.Run(ctx, c.watch, p.SetRoute) })
	if err := group.Wait(); !errors.Is(err, http.ErrServerClosed) && !errors.Is(err, context.Canceled) {
		return err
	}
	return nil
}
