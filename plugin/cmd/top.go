package cmd

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/go-logr/logr"
	"github.com/spf13/cobra"
	"k8s.io/klog/v2"

	"cnmsql.co/operator/internal/text/termtext"
	"cnmsql.co/operator/plugin/top"
	"cnmsql.co/operator/plugin/view"
)

func topCommand(o Options) *cobra.Command {
	output, once, interval := format(""), false, time.Duration(0)
	cmd := &cobra.Command{
		Use:   "top [CLUSTER [INSTANCE]]",
		Short: "Show load, sessions and lock waits, live",
		Long: "Show each instance's commits, lag and connections, who blocks whom, the longest sessions and the heaviest statements. " +
			"Without a terminal, or with --output, print once. Sessions, locks and statements require kubectl in the PATH and permission to " +
			"create pods/exec. " + namesInstance + " " + namesCluster,
		Example:           "  kubectl cnmsql top demo\n  kubectl cnmsql top demo 2 -o json",
		Args:              arguments(0, 2),
		ValidArgsFunction: complete(o),
		RunE: func(cmd *cobra.Command, args []string) error {
			if interval < time.Second || interval > time.Minute {
				return fmt.Errorf("--interval is %s: use 1s to 1m", interval)
			}
			collector, err := topCollector(cmd, o, args)
			if err != nil {
				return err
			}
			collector.Interval = interval
			screen := top.Screen{Width: o.screen().Width, Color: o.Color, ASCII: o.ASCII, Flags: contextFlags(cmd)}
			if once || output != "" || !o.interactive() {
				return printTop(cmd.Context(), o, collector, screen, output)
			}
			klog.SetLogger(logr.Discard()) // client-go would log broken port-forwards over the view
			return collector.Show(cmd.Context(), termtext.Unfiltered(o.Out), screen)
		},
	}
	output.flag(cmd)
	cmd.Flags().BoolVar(&once, "once", false, "print once, even on a terminal")
	cmd.Flags().DurationVar(&interval, "interval", 2*time.Second, "time between samples, from 1s to 1m")
	return cmd
}

// interactive reports whether input and output are a terminal that can move its cursor.
func (o Options) interactive() bool {
	return o.Terminal && o.screen().Width > 0 && (o.Getenv == nil || o.Getenv("TERM") != "dumb")
}

func printTop(ctx context.Context, o Options, c top.Collector, screen top.Screen, as format) error {
	report := c.Once(ctx)
	if err := ctx.Err(); err != nil {
		return err
	}
	return show(o, topAnswer{report, screen}, as)
}

type topAnswer struct {
	top.Report
	screen top.Screen
}

func (a topAnswer) Text(view.Screen) string { return a.screen.Text(a.Report) }

var needsNoQuotes = regexp.MustCompile(`^[\w@:=./-]+$`)

// contextFlags returns the flags that select the Kubernetes cluster, so that a suggested KILL reaches the same server.
func contextFlags(cmd *cobra.Command) string {
	var flags []string
	for _, name := range []string{"kubeconfig", "context", "cluster", "server"} {
		if f := cmd.Flag(name); f != nil && f.Changed {
			value := f.Value.String()
			if !needsNoQuotes.MatchString(value) {
				value = "'" + strings.ReplaceAll(value, "'", `'\''`) + "'"
			}
			flags = append(flags, "--"+name+"="+value)
		}
	}
	return strings.Join(flags, " ")
}
