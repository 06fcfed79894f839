package cmd

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/yaml"

	"cnmsql.co/operator/controllers/topology/explain"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/plugin/view"
)

func explainCommand(o Options) *cobra.Command {
	cmd := explanation(o, &cobra.Command{
		Use:   "explain [CLUSTER]",
		Short: "Show the operator's current decision and simulate a failover",
		Long: "Show which rule applies to the primary now, what the operator does as a result, and what it would do if the primary failed. " +
			"The plugin runs its own version of the operator's rules and changes nothing. " + explainsFile + " " + namesCluster +
			" For a Cluster named failover, use `kubectl cnmsql explain -- failover`.",
		Example: "  kubectl cnmsql explain demo\n" +
			"  kubectl cnmsql explain --file snapshot.yaml",
	}, false)
	cmd.AddCommand(explanation(o, &cobra.Command{
		Use:   "failover [CLUSTER]",
		Short: "Show what would happen if the primary failed now",
		Long: "Show which replica would be promoted if the primary failed now, why, and how long writes would stop, or what would block the failover. " +
			"If that replica has a backlog, its apply rate is measured for a few seconds. Nothing is changed. " + explainsFile + " " + namesCluster,
		Example: "  kubectl cnmsql explain failover demo",
	}, true))
	return cmd
}

const explainsFile = "With --file, explain the output of `kubectl cnmsql debug snapshot` instead of a live Cluster."

// explanation completes a command that shows an explanation, or only its failover.
func explanation(o Options, cmd *cobra.Command, onlyFailover bool) *cobra.Command {
	output, file := format(""), ""
	cmd.Args, cmd.ValidArgsFunction = arguments(0, 1), complete(o)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if file != "" && len(args) > 0 {
			return errors.New("use CLUSTER or --file, not both")
		}
		w := &observer{o: o, lenient: true}
		s, notes, err := w.snapshot(cmd.Context(), file, first(args))
		if apierrors.IsForbidden(err) && output == "" {
			return showRecorded(cmd.Context(), o, first(args), err)
		}
		if err != nil {
			return err
		}
		e := view.Explained{Explanation: explain.Explain(s), Notes: notes}
		if !onlyFailover {
			return show(o, e, output)
		}
		if d := e.Downtime; d != nil && d.Backlog > 0 && file == "" {
			*d = w.measureBacklog(cmd.Context(), &s, *d)
			e.Notes = w.notes
		}
		f, err := view.NewFailover(e)
		if err != nil {
			return err
		}
		return show(o, f, output)
	}
	output.flag(cmd)
	cmd.Flags().StringVarP(&file, "file", "f", "", "snapshot file to explain, or - for standard input")
	return cmd
}

// showRecorded shows the operator's last decision when a missing right prevents an explanation, and returns why.
func showRecorded(ctx context.Context, o Options, name string, forbidden error) error {
	c, namespace, err := o.Connect()
	if err != nil {
		return err
	}
	s, err := fetch(ctx, o, c, namespace, name)
	if err != nil {
		return err
	}
	return errors.Join(show(o, s, ""), fmt.Errorf("only the recorded status is shown: %w", forbidden))
}

// takeSnapshot reads a snapshot from a file or from a live Cluster.
func takeSnapshot(ctx context.Context, o Options, file, name string) (snapshot.Snapshot, []string, error) {
	return (&observer{o: o}).snapshot(ctx, file, name)
}

func (w *observer) snapshot(ctx context.Context, file, name string) (snapshot.Snapshot, []string, error) {
	o := w.o
	if file != "" {
		s, err := readSnapshot(o, file)
		return s, nil, err
	}
	c, namespace, err := o.Connect()
	if err != nil {
		return snapshot.Snapshot{}, nil, err
	}
	dial, err := o.Dial()
	if err != nil {
		return snapshot.Snapshot{}, nil, err
	}
	w.c, w.dial = c, dial
	s, err := w.watch(ctx, namespace, name)
	return s, w.notes, err
}

func readSnapshot(o Options, file string) (snapshot.Snapshot, error) {
	raw, err := readAll(o, file)
	if err != nil {
		return snapshot.Snapshot{}, fmt.Errorf("reading the snapshot: %w", err)
	}
	raw, err = yaml.YAMLToJSONStrict(raw)
	if err != nil {
		return snapshot.Snapshot{}, fmt.Errorf("reading the snapshot %s: %w", file, err)
	}
	s, err := snapshot.Parse(raw)
	if err != nil {
		return s, fmt.Errorf("%s: %w", file, err)
	}
	return s, nil
}

func readAll(o Options, file string) ([]byte, error) {
	if file == "-" {
		return io.ReadAll(o.In)
	}
	return os.ReadFile(filepath.Clean(file))
}

func debugCommand(o Options) *cobra.Command {
	return group(&cobra.Command{Use: "debug", Short: "Collect data for a bug report"}, snapshotCommand(o))
}

func snapshotCommand(o Options) *cobra.Command {
	output := format("yaml")
	cmd := &cobra.Command{
		Use:   "snapshot [CLUSTER]",
		Short: "Dump the operator's decision inputs, without secrets",
		Long: "Dump the operator's decision inputs: the Kubernetes objects and the instances' reports. " +
			"Attach the dump to a bug report, or read it with `kubectl cnmsql explain --file`. " +
			"It contains GTIDs and the names of instances, Pods and images. It omits passwords, keys, environment variables, parameters, " +
			"and the statements and values in mysqld's error messages. " + namesCluster,
		Example:           "  kubectl cnmsql debug snapshot demo > snapshot.yaml",
		Args:              arguments(0, 1),
		ValidArgsFunction: complete(o),
		RunE: func(cmd *cobra.Command, args []string) error {
			s, notes, err := takeSnapshot(cmd.Context(), o, "", first(args))
			if err != nil {
				return err
			}
			for _, n := range notes {
				_, _ = fmt.Fprintf(o.Err, "note: %s\n", n)
			}
			return writeSnapshot(o.outFor(output), s, output)
		},
	}
	output.flag(cmd)
	return cmd
}

func writeSnapshot(out io.Writer, s snapshot.Snapshot, as format) error {
	raw, err := s.Dump()
	if err != nil {
		return err
	}
	if as == "yaml" {
		raw, err = yaml.JSONToYAML(raw)
	} else {
		raw, err = json.MarshalIndent(json.RawMessage(raw), "", "  ")
	}
	if err != nil {
		return fmt.Errorf("encoding the snapshot: %w", err)
	}
	_, err = fmt.Fprintf(out, "%s\n", bytes.TrimSpace(raw))
	return err
}
