package cmd

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// Help texts for the names that most verbs take.
const (
	namesInstance = "INSTANCE is a name (demo-2) or a number (2)."
	namesCluster  = "CLUSTER is optional if the namespace has only one."
)

// asynchronous is help text for the verbs that only write a request.
const asynchronous = "Without --wait the command only submits the request; the operator reports a refusal in an event."

// arguments checks the number of names and that each is valid. An upper bound of -1 means none.
func arguments(least, most int) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		switch {
		case len(args) < least:
			return fmt.Errorf("missing argument; usage: %s", usage(cmd))
		case most >= 0 && len(args) > most:
			return fmt.Errorf("unexpected argument %q; usage: %s", args[most], usage(cmd))
		}
		for _, name := range args {
			if kind, inner, is := strings.Cut(name, "/"); is {
				return fmt.Errorf("invalid name %q: use %s alone, and add --namespace if %s is a namespace", name, inner, kind)
			}
			if name == "" {
				return errors.New("an argument is empty: specify a name, or omit it")
			}
		}
		return nil
	}
}

// usage is a verb's usage line.
func usage(cmd *cobra.Command) string { return strings.TrimSuffix(cmd.UseLine(), " [flags]") }

// group creates a command that only has subcommands. Any other argument is an error.
func group(cmd *cobra.Command, verbs ...*cobra.Command) *cobra.Command {
	cmd.AddCommand(verbs...)
	cmd.Args, cmd.ValidArgsFunction = cobra.ArbitraryArgs, cobra.NoFileCompletions
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		names := make([]string, 0, len(verbs))
		for _, v := range verbs {
			names = append(names, usage(v))
		}
		if len(args) == 0 {
			return fmt.Errorf("missing subcommand; usage: %s", strings.Join(names, ", or "))
		}
		return fmt.Errorf("unknown subcommand %q for %s; usage: %s", args[0], cmd.CommandPath(), strings.Join(names, ", or "))
	}
	return cmd
}

// flagError explains what a flag expects, and where the flags are listed.
func flagError(cmd *cobra.Command, err error) error {
	if invalid, is := errors.AsType[*pflag.InvalidValueError](err); is {
		f := invalid.GetFlag()
		return fmt.Errorf("--%s %s: expected %s", f.Name, invalid.GetValue(), expected(f))
	}
	return fmt.Errorf("%w; see %s --help", err, cmd.CommandPath())
}

func expected(f *pflag.Flag) string {
	switch f.Value.Type() {
	case "duration":
		return "a duration with a unit, such as 90s, 5m or 1h"
	case "bool":
		return "true or false"
	case "int32", "int64":
		return "an integer"
	}
	return strings.ReplaceAll(f.Value.Type(), "|", " or ")
}

func first(args []string) string {
	if len(args) == 0 {
		return ""
	}
	return args[0]
}
