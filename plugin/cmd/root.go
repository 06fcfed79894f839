package cmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	authorizationv1 "k8s.io/api/authorization/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/cli-runtime/pkg/genericclioptions"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pki"
	"cnmsql.co/operator/internal/replicacluster/source"
	"cnmsql.co/operator/internal/tablecompare"
	"cnmsql.co/operator/internal/text/termtext"
	"cnmsql.co/operator/plugin/control"
)

// Options are the verbs' dependencies.
type Options struct {
	Version  string
	Out, Err io.Writer
	// Now is the clock for ages.
	Now func() time.Time
	// Connect returns the client and the namespace to use; nil uses the kubeconfig and the flags.
	Connect func() (client.WithWatch, string, error)
	// Dial returns a dialer for Pod ports; nil uses the kubeconfig and the flags.
	Dial func() (control.Dialer, error)
	// Ask asks an instance for its report; nil is control.Ask.
	Ask func(ctx context.Context, dial control.Dialer, c pki.Identity, clusterUID string, pod *corev1.Pod) (*protocol.Report, error)
	// In is the input for the file "-", and for prompts if Terminal is true.
	In       io.Reader
	Terminal bool
	// Size returns the columns and rows of Out, or 0 if it is not a terminal. It may be nil.
	Size func() (columns, rows int)
	// Color is true if Out may be coloured. ASCII is true if it can show only ASCII.
	Color, ASCII bool
	// Getenv reads the environment, for the credentials of a store. It may be nil.
	Getenv func(name string) string
	// Logs opens the log of a Pod; nil uses the kubeconfig and the flags.
	Logs func(ctx context.Context, pod client.ObjectKey, options *corev1.PodLogOptions) (io.ReadCloser, error)
	// Kubectl runs kubectl on the terminal, or with the given input; nil runs the one in the PATH.
	Kubectl func(ctx context.Context, in io.Reader, args ...string) error
	// Exec runs kubectl without a terminal and returns its standard output; nil runs the one in the PATH.
	Exec func(ctx context.Context, in io.Reader, args ...string) ([]byte, error)

	// stream runs kubectl for top; nil is streamKubectl.
	stream streamFunc
	// definitions reads an instance's definitions; nil is readDefinitions.
	definitions definitionsFunc
	// checkSource checks the source of a replica cluster; nil is source.CheckThrough.
	checkSource func(context.Context, protocol.SourceAccess, source.Requirements, source.Dialer) []protocol.SourceProblem
	// verify compares a replica cluster with its source; nil is control.Verify.
	verify verifyFunc
	// compare compares the instances of a Cluster; nil is compareInstances.
	compare compareFunc
}

type verifyFunc func(context.Context, control.Dialer, pki.Identity, *corev1.Pod, func(tablecompare.Progress)) (tablecompare.Result, error)

// New returns the root command.
func New(o Options) *cobra.Command {
	o.Out, o.Err = termtext.NewWriter(o.Out), termtext.NewWriter(o.Err)
	flags := genericclioptions.NewConfigFlags(true)
	if o.Connect == nil {
		warnings := rest.NewWarningWriter(o.Err, rest.WarningWriterOptions{Deduplicate: true})
		o.Connect = func() (client.WithWatch, string, error) { return connect(flags, warnings) }
	}
	if o.Dial == nil {
		o.Dial = func() (control.Dialer, error) { return forward(flags) }
	}
	if o.Ask == nil {
		o.Ask = control.Ask
	}
	if o.verify == nil {
		o.verify = control.Verify
	}
	if o.compare == nil {
		o.compare = compareInstances
	}
	if o.Logs == nil {
		o.Logs = func(ctx context.Context, pod client.ObjectKey, options *corev1.PodLogOptions) (io.ReadCloser, error) {
			return podLogs(ctx, flags, pod, options)
		}
	}
	if o.Kubectl == nil {
		o.Kubectl = runKubectl
	}
	if o.Exec == nil {
		o.Exec = kubectlOutput
	}
	if o.stream == nil {
		o.stream = streamKubectl
	}
	if o.checkSource == nil {
		o.checkSource = source.CheckThrough
	}
	root := &cobra.Command{
		Use:   "kubectl-cnmsql",
		Short: "Manage MySQL clusters",
		Long:  "Manage MySQL clusters. All of kubectl's connection and authentication flags work, including those not listed here.",
		Example: "  kubectl cnmsql status               # health, problems and remedies\n" +
			"  kubectl cnmsql explain failover     # which replica would be promoted now",
		Annotations:   map[string]string{cobra.CommandDisplayNameAnnotation: "kubectl cnmsql"},
		SilenceUsage:  true,
		SilenceErrors: true,
	}
	root.SetOut(o.Out)
	root.SetErr(o.Err)
	flags.AddFlags(root.PersistentFlags())
	root.PersistentFlags().VisitAll(func(f *pflag.Flag) {
		f.Hidden = !slices.Contains([]string{"as", "context", "kubeconfig", "namespace"}, f.Name) // there are twenty of them
	})
	root.SetFlagErrorFunc(flagError)
	root.SetHelpFunc(o.help(root.HelpFunc()))
	addGroup(root, "Read-only commands:",
		statusCommand(o), topCommand(o), explainCommand(o), logsCommand(o), certificatesCommand(o), metricsCommand(o), verifyCommand(o),
		errantCommand(o), debugCommand(o), clusterCommand(o), proxyCommand(o), versionCommand(o))
	addGroup(root, "Commands that change a Cluster:",
		promoteCommand(o), restartCommand(o), fenceCommand(o), reinitCommand(o), acceptLossCommand(o), destroyCommand(o), mysqlCommand(o), groupCommand(o),
		replicaCommand(o), hibernateCommand(o))
	addGroup(root, "Update commands:", rolloutCommand(o), reloadCommand(o), upgradeCommand(o), resizeCommand(o), maintenanceCommand(o))
	addGroup(root, "Database and account commands:", databaseCommand(o), databaseUserCommand(o), userCommand(o), passwordCommand(o))
	addGroup(root, "Backup and recovery commands:", backupCommand(o), undoCommand(o), restoreCommand(o), recoverCommand(o))
	return root
}

func addGroup(root *cobra.Command, title string, verbs ...*cobra.Command) {
	root.AddGroup(&cobra.Group{ID: title, Title: title})
	for _, v := range verbs {
		v.GroupID = title
		v.Long = strings.ReplaceAll(v.Long, "\n", " ") // help wraps it
	}
	root.AddCommand(verbs...)
}

// help wraps a help text to the terminal's width.
func (o Options) help(inner func(*cobra.Command, []string)) func(*cobra.Command, []string) {
	return func(cmd *cobra.Command, args []string) {
		var text strings.Builder
		cmd.SetOut(&text)
		inner(cmd, args)
		cmd.SetOut(o.Out)
		on := o.screen()
		if on.Width <= 0 || on.Width > 100 {
			on.Width = 100
		}
		_, _ = fmt.Fprint(o.Out, on.Fit(text.String()))
	}
}

// connect returns a client and its namespace. warnings gets those of the API server and its webhooks.
func connect(flags *genericclioptions.ConfigFlags, warnings rest.WarningHandler) (client.WithWatch, string, error) {
	namespace, _, err := flags.ToRawKubeConfigLoader().Namespace()
	if err != nil {
		return nil, "", fmt.Errorf("reading the kubeconfig: %w", err)
	}
	config, err := flags.ToRESTConfig()
	if err != nil {
		return nil, "", fmt.Errorf("reading the kubeconfig: %w", err)
	}
	config.WarningHandler = warnings
	scheme := runtime.NewScheme()
	err = errors.Join(api.AddToScheme(scheme), corev1.AddToScheme(scheme), coordinationv1.AddToScheme(scheme), storagev1.AddToScheme(scheme),
		discoveryv1.AddToScheme(scheme), authorizationv1.AddToScheme(scheme))
	if err != nil {
		return nil, "", fmt.Errorf("registering kinds: %w", err)
	}
	c, err := client.NewWithWatch(config, client.Options{Scheme: scheme})
	if err != nil {
		return nil, "", fmt.Errorf("connecting: %w", err)
	}
	return c, namespace, nil
}

func forward(flags *genericclioptions.ConfigFlags) (control.Dialer, error) {
	config, err := flags.ToRESTConfig()
	if err != nil {
		return nil, fmt.Errorf("reading the kubeconfig: %w", err)
	}
	return control.Forward(config)
}

// podLogs needs its own client, because that of Connect cannot stream a subresource.
func podLogs(ctx context.Context, flags *genericclioptions.ConfigFlags, pod client.ObjectKey, options *corev1.PodLogOptions) (io.ReadCloser, error) {
	config, err := flags.ToRESTConfig()
	if err != nil {
		return nil, fmt.Errorf("reading the kubeconfig: %w", err)
	}
	set, err := kubernetes.NewForConfig(config)
	if err != nil {
		return nil, fmt.Errorf("connecting: %w", err)
	}
	return set.CoreV1().Pods(pod.Namespace).GetLogs(pod.Name, options).Stream(ctx)
}
