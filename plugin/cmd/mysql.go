package cmd

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/pod/podlayout"
)

// The accounts that the user may log in with. They are named like their credential directories in the Pod.
const (
	accountRoot = "root"
	accountApp  = "app"
)

// login starts the client inside the Pod. The password is read there and passed in the client's environment, so it is
// in no argument and never leaves the Pod. Newer clients accept their own commands (\G, source) only with a flag. It is
// set for interactive input, but not for a file. After a rotation the mounted password lags, so the one that the
// instance manager offers is preferred.
//
// The client takes its character set from the locale: latin1 without one, and on MariaDB utf8mb3 at best. Its line
// editor drops non-ASCII input without a UTF-8 locale. The user's arguments come last, so they can choose another
// character set.
func login(d *flavor.Dialect) string {
	client := strings.Join(append([]string{d.Programs.Client}, d.Scripts().ClientOptions...), " ")
	piped := strings.Join(d.Scripts().PipedOptions, " ")
	return `set -eu
account=` + objects.PathCredentials + `/$1; shift
export LANG="${LANG:-C.UTF-8}"
user=root
if [ "${account##*/}" != root ]; then user=$(cat "$account/username"); fi
MYSQL_PWD=$(cat "` + podlayout.PathRun + `/passwords/${account##*/}" 2>/dev/null || cat "$account/password"); export MYSQL_PWD
case $1:$(` + d.Programs.Client + ` --no-defaults --help) in typed:*--commands*) commands=--commands ;; piped:*) commands='` + piped + `' ;; *) commands= ;; esac; shift
exec ` + client + ` --socket=` + podlayout.PathRun + `/mysql.sock --user="$user" --default-character-set=utf8mb4 $commands "$@"`
}

func mysqlCommand(o Options) *cobra.Command {
	account := ""
	cmd := &cobra.Command{
		Use:     "mysql [CLUSTER] [INSTANCE] [-- ARGUMENTS]",
		Aliases: []string{"shell"},
		Short:   "Open a MySQL client on the primary or another instance",
		Long: "Run the mysql or mariadb client in the Pod of the primary, or of INSTANCE. Arguments after -- go to the client. " +
			"Without -e, piped input is run as a script. In a script, client commands such as \\G and source are errors with newer clients, " +
			"a dump's mysql schema is skipped, and statements that turn off the binary log or change the operator's accounts are refused. " +
			"The connection uses utf8mb4, and a long script reports its progress on standard error. " +
			"A result that exceeds the Pod's free memory fails with error 2008. To stream it, add --quick after --, or run a single query with -e and redirect the output. " +
			"Requires kubectl in the PATH and permission to create pods/exec. " + namesInstance + " " + namesCluster,
		Example: "  kubectl cnmsql mysql demo\n" +
			"  kubectl cnmsql mysql demo 2 -- -e 'SHOW REPLICA STATUS\\G'\n" +
			"  kubectl cnmsql mysql demo --account app < schema.sql",
		Args: func(cmd *cobra.Command, args []string) error {
			own, _ := split(cmd, args)
			return arguments(0, 2)(cmd, own)
		},
		ValidArgsFunction: complete(o),
		RunE: func(cmd *cobra.Command, args []string) error {
			if account != accountRoot && account != accountApp {
				return fmt.Errorf("unknown account %q: use %s or %s", account, accountRoot, accountApp)
			}
			own, rest := split(cmd, args)
			c, namespace, err := o.Connect()
			if err != nil {
				return err
			}
			found, instance, err := server(cmd.Context(), c, namespace, own)
			if err != nil {
				return err
			}
			if o.Terminal && found.Status.ReadOnly() {
				_, _ = fmt.Fprintf(o.Err, "note: %s is a replica cluster, so every instance is read-only\n", found.Name)
			}
			if account == accountApp {
				database, err := appDatabase(found)
				if err != nil {
					return err
				}
				rest = slices.Concat(database, rest)
			}
			if inputKind(o, rest) == "piped" {
				ctx, stop := whileContainerRuns(cmd.Context(), c, client.ObjectKey{Namespace: found.Namespace, Name: instance})
				defer stop()
				cmd.SetContext(ctx)
			}
			return runClient(cmd, o, found, instance, account, rest)
		},
	}
	cmd.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error {
		return fmt.Errorf("%w; put client arguments after --, as in: kubectl cnmsql mysql demo -- -e 'SELECT 1'", flagError(cmd, err))
	})
	cmd.Flags().StringVar(&account, "account", accountRoot, "account to log in as: "+accountRoot+", or "+accountApp+" for the application's account and database")
	return cmd
}

// runClient runs the flavor's client in the Pod of an instance, with the arguments in rest.
func runClient(cmd *cobra.Command, o Options, c *api.Cluster, instance, account string, rest []string) error {
	d, err := flavor.DialectOf(flavor.Flavor(c.Spec.Flavor))
	if err != nil {
		return err
	}
	kubectl := slices.Concat(passedOn(cmd), []string{"exec", "--namespace", c.Namespace, "--quiet"})
	container := []string{instance, "--container", podlayout.ContainerMySQL, "--"}
	memory, err := spareMemory(cmd.Context(), o, slices.Concat(kubectl, container), c.Spec.Resources.Limits.Memory().Value())
	if err != nil {
		return err
	}
	// A client that gets its statement as an argument must not consume the input of a calling script.
	reads := o.Terminal || !slices.ContainsFunc(rest, isStatement)
	if reads {
		kubectl = append(kubectl, "--stdin")
	}
	start := memory.ulimit() + login(d)
	// Redirected output is not formatted for a terminal.
	if o.Terminal && o.screen().Width > 0 {
		kubectl = append(kubectl, "--tty")
	} else {
		start, rest = streamRows(d, start, rest)
	}
	kubectl = slices.Concat(kubectl, container, []string{"sh", "-c", start, "mysql", account, inputKind(o, rest)})
	if o.Terminal || !reads {
		return o.Kubectl(cmd.Context(), nil, append(kubectl, rest...)...)
	}
	progress := startProgress(o.In, o.Err)
	defer progress.stop()
	o.In, o.Err = progress, progress
	sql := newScript(o, c, d, rest, memory)
	err = o.Kubectl(cmd.Context(), sql, append(kubectl, rest...)...)
	return cmp.Or(sql.err(), err)
}

// appDatabase is the client's argument for the application's database. A recovered Cluster does not name one.
func appDatabase(c *api.Cluster) ([]string, error) {
	if r := c.Recovery(); r != nil && r.Secret == nil {
		return nil, fmt.Errorf("%s was recovered without bootstrap.recovery.secret, so its Pods have no application password: use --account root", c.Name)
	} else if r != nil {
		return nil, nil
	}
	c = c.Resolved()
	if initdb := c.Spec.Bootstrap.InitDB; c.ImportsAccounts() && initdb.Secret == nil {
		return nil, fmt.Errorf("%s was imported without bootstrap.initdb.secret, so its Pods have no application password: use --account root", c.Name)
	} else if c.ImportsAccounts() && initdb.Database == api.DefaultDatabase {
		return nil, nil // The source may not have had it.
	}
	return []string{"--database=" + c.Spec.Bootstrap.InitDB.Database}, nil
}

// split separates the arguments before and after --.
func split(cmd *cobra.Command, args []string) (own, rest []string) {
	if n := cmd.ArgsLenAtDash(); n >= 0 {
		return args[:n], args[n:]
	}
	return args, nil
}

// executes matches an argument that gives the client a statement, alone or after other short flags that take no value.
var executes = regexp.MustCompile(`^(--execute|-[ABCEGHILNTUVWXbcfgimnqrstvw]*e)`)

func isStatement(arg string) bool { return executes.MatchString(arg) }

// inputKind reports whether the user typed the client's input, on a terminal or as an argument.
func inputKind(o Options, rest []string) string {
	if o.Terminal || slices.ContainsFunc(rest, isStatement) {
		return "typed"
	}
	return "piped"
}

// server returns the selected instance: the given one, or the primary. One without a running server is an error.
func server(ctx context.Context, c client.Client, namespace string, args []string) (*api.Cluster, string, error) {
	found, names, err := instancesOf(ctx, c, namespace, args)
	if err != nil {
		return nil, "", err
	}
	instance := found.Status.CurrentPrimary
	if len(names) > 0 {
		instance = names[0]
	}
	if instance == "" {
		return nil, "", fmt.Errorf("there is no primary: specify an instance; %s", existingInstances(found))
	}
	if slices.Contains(found.Status.FencedInstances, instance) {
		return nil, "", fmt.Errorf("%s is fenced, so its mysqld is stopped: unfence it with kubectl cnmsql fence off %s %s", instance, found.Name, instance)
	}
	pod := &corev1.Pod{}
	switch err := c.Get(ctx, client.ObjectKey{Namespace: namespace, Name: instance}, pod); {
	case apierrors.IsNotFound(err):
		return nil, "", fmt.Errorf("%s has no Pod; see kubectl cnmsql status %s", instance, found.Name)
	case err == nil && !serverRuns(pod):
		return nil, "", fmt.Errorf("the Pod of %s is %s, not Running; see kubectl cnmsql status %s", instance, pod.Status.Phase, found.Name)
	}
	return found, instance, nil // a user who may not read Pods may still be allowed to exec
}

// passedOn returns the plugin's flags that kubectl needs too: the cluster and the identity.
func passedOn(cmd *cobra.Command) (out []string) {
	cmd.InheritedFlags().VisitAll(func(f *pflag.Flag) {
		if !f.Changed || f.Name == "namespace" {
			return
		}
		if list, is := f.Value.(pflag.SliceValue); is {
			for _, v := range list.GetSlice() {
				out = append(out, "--"+f.Name+"="+v)
			}
			return
		}
		out = append(out, "--"+f.Name+"="+f.Value.String())
	})
	return out
}
