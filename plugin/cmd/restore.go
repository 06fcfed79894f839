package cmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/plugin/view"
	"cnmsql.co/operator/webhooks/validate"
)

// restoration is the flags of "restore" and "undo".
type restoration struct {
	waiting
	// spec has the flags that need no parsing.
	spec                api.RestoreSpec
	target              api.RecoveryTarget
	tables, databases   []string
	transactions        []string
	into, backup, name  string
	latest, dryRun, yes bool
}

func restoreCommand(o Options) *cobra.Command {
	var r restoration
	cmd := &cobra.Command{
		Use:   "restore [CLUSTER]",
		Short: "Load tables or databases from a backup into a running Cluster",
		Long: "Load tables into the primary as they were at a point in time, by default the latest. This creates a Restore object. " +
			"If a table still exists, pass --into, or --replace and a target. Put a name with a dot or a comma in backquotes.",
		Example: "  kubectl cnmsql restore demo --tables app.orders --into app_restored --wait\n" +
			"  kubectl cnmsql restore demo --databases app --target-immediate --replace --exact",
		Args:              arguments(0, 1),
		ValidArgsFunction: complete(o),
		RunE:              func(cmd *cobra.Command, args []string) error { return r.run(cmd, o, first(args)) },
	}
	f := cmd.Flags()
	f.StringArrayVar(&r.tables, "tables", nil, "DATABASE.TABLE, separated by commas")
	f.StringArrayVar(&r.databases, "databases", nil, "whole databases, separated by commas")
	f.StringVar(&r.into, "into", "", "load into this database")
	f.BoolVar(&r.spec.Replace, "replace", false, "replace tables, and keep the old ones")
	f.BoolVar(&r.spec.Exact, "exact", false, "with --replace: move newer tables aside too, and restore views, routines, events and counters")
	f.BoolVar(&r.spec.SkipUnsupported, "skip-unsupported", false, "skip tables that cannot be copied")
	f.StringVar(&r.target.TargetTime, "target-time", "", "stop after this RFC 3339 time")
	f.StringVar(&r.target.TargetGTID, "target-gtid", "", "stop once this GTID set is applied")
	f.StringVar(&r.target.TargetBeforeGTID, "target-before-gtid", "", "stop just before this transaction")
	f.BoolVar(&r.target.TargetImmediate, "target-immediate", false, "restore the base backup only")
	f.BoolVar(&r.latest, "target-latest", false, "restore the latest archived state")
	f.StringVar(&r.backup, "backup", "", "the Backup to start from; without a target, restore its data")
	f.StringVar(&r.spec.BackupID, "backup-id", "", "like --backup, for a backup in the store")
	f.StringVar(&r.spec.ArchiveID, "archive-id", "", "the archive of an earlier Cluster")
	f.StringVar(&r.spec.Source, "source", "", "read this entry of spec.externalClusters")
	f.StringVar(&r.name, "name", "", "the Restore's name (default: generated)")
	f.BoolVar(&r.dryRun, "dry-run", false, "only print the plan and the manifest")
	f.BoolVarP(&r.yes, "yes", "y", false, "do not ask for confirmation of --replace")
	r.flags(cmd, "the tables are back, and show the progress", api.DefaultJobDeadline)
	cmd.MarkFlagsMutuallyExclusive("dry-run", "wait")
	for _, other := range []string{"target-time", "target-gtid", "target-before-gtid", "target-immediate"} {
		cmd.MarkFlagsMutuallyExclusive("target-latest", other)
	}
	return cmd
}

// parse completes the spec.
func (r *restoration) parse(o Options) error {
	if len(r.tables)+len(r.databases) == 0 {
		return errors.New("name what to restore with --tables or --databases; for a whole new Cluster, use kubectl cnmsql recover")
	}
	tables, err := parseNames(r.tables, 2)
	if err != nil {
		return fmt.Errorf("--tables: %w", err)
	}
	for _, t := range tables {
		r.spec.Tables = append(r.spec.Tables, api.TableName{Database: api.DatabaseName(t[0]), Name: t[1]})
	}
	databases, err := parseNames(r.databases, 1)
	if err != nil {
		return fmt.Errorf("--databases: %w", err)
	}
	for _, d := range databases {
		r.spec.Databases = append(r.spec.Databases, api.DatabaseName(d[0]))
	}
	if err := r.parseInto(); err != nil {
		return err
	}
	if r.backup != "" {
		r.spec.Backup = &corev1.LocalObjectReference{Name: r.backup}
	}
	if r.latest || r.target != (api.RecoveryTarget{}) {
		r.spec.RecoveryTarget = &r.target
	}
	target, err := validate.RestoreTarget(&r.spec)
	switch {
	case err != nil:
		return errors.New(targetFlags.Replace(err.Error()))
	case target.Time.After(o.Now()):
		return fmt.Errorf("--target-time %s is in the future: check its time zone, or leave it out for the latest point", r.target.TargetTime)
	}
	return nil
}

func (r *restoration) parseInto() error {
	if r.into != "" {
		into, err := parseNames([]string{r.into}, 1)
		if err != nil || len(into) != 1 {
			return fmt.Errorf("--into %s: name one database; if it has a dot, a comma or a backquote, put it in backquotes and double its own", r.into)
		}
		r.spec.Into = api.DatabaseName(into[0][0])
	}
	return nil
}

func (r *restoration) run(cmd *cobra.Command, o Options, name string) error {
	if err := r.parse(o); err != nil {
		return err
	}
	c, cluster, restore, err := r.object(cmd.Context(), o, name)
	if err != nil {
		return err
	}
	plan, err := r.plan(cmd, o, c, cluster, &restore.Spec)
	if err != nil {
		return err
	}
	if r.dryRun {
		return printManifest(o, restore, plan...)
	}
	for _, line := range slices.Concat(plan, validate.RestoreAdvice(restore)) {
		_, _ = fmt.Fprintln(o.Out, line)
	}
	return r.create(cmd.Context(), o, c, restore)
}

// object finds the Cluster, and returns the Restore for it unless that would be refused.
func (r *restoration) object(ctx context.Context, o Options, name string) (client.Client, *api.Cluster, *api.Restore, error) {
	c, namespace, err := o.Connect()
	if err != nil {
		return nil, nil, nil, err
	}
	cluster, err := find(ctx, c, namespace, name)
	if err != nil {
		return nil, nil, nil, err
	}
	r.spec.Cluster.Name = cluster.Name
	restore := &api.Restore{
		TypeMeta:   metav1.TypeMeta{APIVersion: api.GroupVersion.String(), Kind: "Restore"},
		ObjectMeta: metav1.ObjectMeta{Namespace: cluster.Namespace, Name: r.name}, Spec: r.spec,
	}
	switch stamp := o.Now().UTC().Format("-20060102-150405"); {
	case r.name != "":
	case r.spec.Undo == nil:
		restore.Name = cluster.Name + stamp
	case r.spec.Undo.DryRun:
		restore.Name = cluster.Name + "-dry-run" + stamp
	default:
		restore.Name = cluster.Name + "-undo" + stamp
	}
	return c, cluster, restore, refuseRestore(ctx, c, restore, cluster)
}

// refuseRestore returns what would make the Restore fail, or wait for longer than its user expects.
func refuseRestore(ctx context.Context, c client.Reader, restore *api.Restore, cluster *api.Cluster) error {
	spec := &restore.Spec
	if errs := slices.Concat(validate.CreateRestore(restore), validate.RestoreInto(restore, cluster)); len(errs) > 0 {
		return fmt.Errorf("the Restore would be refused: %w", errs.ToAggregate())
	}
	switch {
	case cluster.Hibernated():
		return fmt.Errorf("the Cluster %s is hibernated: wake it first", cluster.Name)
	case cluster.Status.ReadOnly():
		return fmt.Errorf("the Cluster %s is a read-only replica cluster: restore into its source, or promote it first", cluster.Name)
	case spec.Source != "" && !slices.ContainsFunc(cluster.Spec.ExternalClusters, func(e api.ExternalCluster) bool { return e.Name == spec.Source && e.IsSet() }):
		return fmt.Errorf("--source %s: add an entry of that name with a store to spec.externalClusters of %s", spec.Source, cluster.Name)
	case spec.Backup == nil && spec.Source == "" && !cluster.BackupStore().IsSet():
		return fmt.Errorf("the Cluster %s has no backup store: give --backup or --source", cluster.Name)
	case spec.Backup == nil:
		return nil
	}
	b := &api.Backup{}
	switch err := c.Get(ctx, client.ObjectKey{Namespace: cluster.Namespace, Name: spec.Backup.Name}, b); {
	case apierrors.IsNotFound(err):
		return fmt.Errorf("--backup %s: there is no such Backup; see kubectl cnmsql backup list", spec.Backup.Name)
	case b.Status.Phase == api.BackupFailed:
		return fmt.Errorf("--backup %s: it failed; name a completed one", spec.Backup.Name)
	}
	return nil
}

// plan checks a target in the Cluster's own store. The Job checks it again, so only a final refusal is an error. It sets
// the archive if the target is from before the Cluster was recovered.
func (r *restoration) plan(cmd *cobra.Command, o Options, c client.Client, cluster *api.Cluster, spec *api.RestoreSpec) ([]string, error) {
	target, err := validate.RestoreTarget(spec)
	if err != nil || spec.Backup != nil || spec.Source != "" {
		return nil, err
	}
	a, err := queryStore(cmd, o, c, cluster, protocol.Query{Plan: &protocol.PlanQuery{ArchiveID: spec.ArchiveID, BackupID: spec.BackupID, Target: target}})
	switch cause := protocol.CauseOf(err); {
	case err == nil:
		if id := a.Plan.ArchiveID; id != "" && id != string(cluster.UID) {
			spec.ArchiveID = id
		}
		return view.Plan(*a.Plan), nil
	case cmd.Context().Err() != nil:
		return nil, err
	case cause == protocol.CauseLogicalBackup:
		return nil, nil
	case r.dryRun && cause == protocol.CauseTargetBeyondArchive:
		return nil, fmt.Errorf("cannot show the plan yet (%s): %w. Without --dry-run, the Restore waits until a recent target is archived", cause, err)
	case slices.Contains(finalCauses, cause), r.dryRun && cause != protocol.CauseOther:
		return nil, refusedTarget("restore", cluster.Name, err)
	}
	_, _ = fmt.Fprintf(o.Err, "Warning: the target is not confirmed yet: %v\n", err)
	if spec.ArchiveID == "" && precedesRecovery(cluster, target) {
		spec.ArchiveID = cluster.Status.Recovery.ArchiveID
	}
	return nil, nil
}

func (r *restoration) create(ctx context.Context, o Options, c client.Client, restore *api.Restore) error {
	if r.spec.Replace {
		what := strings.Join(slices.Concat(r.databases, r.tables), ",")
		if r.into != "" {
			what += " in " + r.into
		}
		question := fmt.Sprintf("Replace %s of %s? Later changes stay only in the old tables, which are kept.", what, r.spec.Cluster.Name)
		if r.spec.Exact {
			question = fmt.Sprintf("Make %s of %s exactly as at the target? All present tables and definitions are kept in another database.",
				what, r.spec.Cluster.Name)
		}
		if err := confirm(o, r.yes, question); err != nil {
			return err
		}
	}
	// An older CRD would silently drop a field such as exact.
	switch err := c.Create(ctx, restore, fieldOwner, client.FieldValidation(metav1.FieldValidationStrict)); {
	case meta.IsNoMatchError(err), apierrors.IsNotFound(err), apierrors.IsBadRequest(err) && (r.spec.Exact || r.spec.SkipUnsupported || r.spec.Undo != nil):
		return fmt.Errorf("creating the Restore: %w; apply the CRDs of this release", err)
	case apierrors.IsAlreadyExists(err):
		return fmt.Errorf("the Restore %s already exists, and each runs once: choose another --name", restore.Name)
	case err != nil:
		return fmt.Errorf("creating the Restore: %w", permitted(err, "create Restores"))
	}
	_, _ = fmt.Fprintf(o.Out, "Restore %s created\n", restore.Name)
	if !r.wait {
		if r.spec.Exact {
			_, _ = fmt.Fprintf(o.Out, "Once it has completed, this shows how to undo it: kubectl describe myrestore %s -n %s\n", restore.Name, restore.Namespace)
		}
		return nil
	}
	cancel := fmt.Sprintf("kubectl delete myrestore %s -n %s, which has no effect once it has completed", restore.Name, restore.Namespace)
	return r.until(ctx, o.Out, cancel, func(ctx context.Context) (bool, string, error) {
		now := &api.Restore{}
		switch err := c.Get(ctx, client.ObjectKeyFromObject(restore), now); {
		case apierrors.IsNotFound(err), err == nil && now.UID != restore.UID:
			return false, "", fmt.Errorf("the Restore %s was deleted", restore.Name)
		case err != nil:
			return false, "", permitted(err, "read Restores")
		case now.Status.Phase == api.RestoreFailed, view.RestoreRepeated(now):
			return false, "", errors.New(view.RestoreState(now))
		}
		return now.Status.Phase == api.RestoreCompleted, view.RestoreState(now), nil
	})
}
