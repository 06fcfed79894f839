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

	"cnmsql.co/operator/controllers/topology/core"
	"cnmsql.co/operator/plugin/view"
)

func explainCommand(o Options) *cobra.Command {
	cmd := explanation(o, &cobra.Command{
		Use:   "explain [CLUSTER]",
		Short: "Show what the operator decides now and why, and what it would do if the primary died",
		Long: "Show what the operator decides about the primary now, by which rule, and what it would do if the primary died: " +
			"the operator's own rules are asked, as of this version of the plugin. Nothing is changed. " + namesCluster + " " + explainsFile +
			" A Cluster that is called failover is explained by `kubectl cnmsql explain -- failover`.",
		Example: "  kubectl cnmsql explain demo\n" +
			"  kubectl cnmsql explain --file snapshot.yaml",
	}, func(e view.Explained) (answer, error) { return e, nil })
	cmd.AddCommand(explanation(o, &cobra.Command{
		Use:   "failover [CLUSTER]",
		Short: "Show only what would happen if the primary died now",
		Long: "Show who would be promoted if the primary died now, and why nobody else, or what would keep a failover from happening. " +
			"Nothing is changed. " + namesCluster + " " + explainsFile,
		Example: "  kubectl cnmsql explain failover demo",
	}, func(e view.Explained) (answer, error) { return view.NewFailover(e) }))
	return cmd
}

const explainsFile = "With --file it is a snapshot that `kubectl cnmsql debug snapshot` wrote that is explained, and no cluster is looked at."

// explanation makes a command of its texts, and of what it shows of an explanation.
func explanation(o Options, cmd *cobra.Command, part func(view.Explained) (answer, error)) *cobra.Command {
	output, file := format(""), ""
	cmd.Args, cmd.ValidArgsFunction = arguments(0, 1), complete(o)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if file != "" && len(args) > 0 {
			return errors.New("either CLUSTER or --file, not both")
		}
		s, notes, err := (&observer{o: o, lenient: true}).snapshot(cmd.Context(), file, first(args))
		if apierrors.IsForbidden(err) && output == "" {
			return showRecorded(cmd.Context(), o, first(args), err)
		}
		if err != nil {
			return err
		}
		a, err := part(view.Explained{Explanation: core.Explain(s), Notes: notes})
		if err != nil {
			return err
		}
		return show(o, a, output)
	}
	output.flag(cmd)
	cmd.Flags().StringVarP(&file, "file", "f", "", "a snapshot to explain, - for the standard input")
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

// snapshot is read from a file, or of a live cluster.
func snapshot(ctx context.Context, o Options, file, name string) (core.Snapshot, []string, error) {
	return (&observer{o: o}).snapshot(ctx, file, name)
}

func (w *observer) snapshot(ctx context.Context, file, name string) (core.Snapshot, []string, error) {
	o := w.o
	if file != "" {
		s, err := readSnapshot(o, file)
		return s, nil, err
	}
	c, namespace, err := o.Connect()
	if err != nil {
		return core.Snapshot{}, nil, err
	}
	dial, err := o.Dial()
	if err != nil {
		return core.Snapshot{}, nil, err
	}
	w.c, w.dial = c, dial
	s, err := w.watch(ctx, namespace, name)
	return s, w.notes, err
}

func readSnapshot(o Options, file string) (core.Snapshot, error) {
	raw, err := readAll(o, file)
	if err != nil {
		return core.Snapshot{}, fmt.Errorf("reading the snapshot: %w", err)
	}
	raw, err = yaml.YAMLToJSONStrict(raw)
	if err != nil {
		return core.Snapshot{}, fmt.Errorf("reading the snapshot %s: %w", file, err)
	}
	s, err := core.ParseSnapshot(raw)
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
	return group(&cobra.Command{Use: "debug", Short: "For finding out why something happened"}, snapshotCommand(o))
}

func snapshotCommand(o Options) *cobra.Command {
	output := format("yaml")
	cmd := &cobra.Command{
		Use:   "snapshot [CLUSTER]",
		Short: "Write down all that the operator decides by, without secrets",
		Long: "Write down all that the operator decides by, as of now: what the API server knows, and what the instances say. " +
			"`kubectl cnmsql explain --file` reads it, and so do the tests of the rules: a snapshot in a bug report becomes a test. " +
			"It holds no passwords, no keys, no environment and no parameters; of the servers' error messages neither statements nor values. " +
			"Names of instances, Pods and images, and GTIDs are in it. Nothing is changed. " + namesCluster,
		Example:           "  kubectl cnmsql debug snapshot demo > snapshot.yaml",
		Args:              arguments(0, 1),
		ValidArgsFunction: complete(o),
		RunE: func(cmd *cobra.Command, args []string) error {
			s, notes, err := snapshot(cmd.Context(), o, "", first(args))
			if err != nil {
				return err
			}
			for _, n := range notes {
				_, _ = fmt.Fprintf(o.Err, "note: %s\n", n)
			}
			return writeSnapshot(o.Out, s, output)
		},
	}
	output.flag(cmd)
	return cmd
}

func writeSnapshot(out io.Writer, s core.Snapshot, as format) error {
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
