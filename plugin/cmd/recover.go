package cmd

import (
	"cmp"
	"context"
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
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/plugin/view"
)

// finalCauses are the failures of a recovery that waiting does not fix.
var finalCauses = []protocol.Cause{
	protocol.CauseBackupNotFound, protocol.CauseAmbiguousArchive, protocol.CauseInvalidTarget, protocol.CauseTargetBeforeBackup,
	protocol.CauseTargetInGap, protocol.CauseTargetDisowned, protocol.CauseIncompatibleServer, protocol.CauseWrongEncryptionKey,
	protocol.CauseObjectMissing, protocol.CauseObjectDamaged, protocol.CauseUnknownFormat, protocol.CauseKeyringNotCopied,
	protocol.CauseLogicalBackup, protocol.CauseSnapshotMissing, protocol.CauseSnapshotInconsistent, protocol.CauseArchiveExists,
}

// targetFlags rewrites the field names in an error about a target.
var targetFlags = strings.NewReplacer("targetTime", "--target-time", "targetGTID", "--target-gtid",
	"targetBeforeGTID", "--target-before-gtid", "targetImmediate", "--target-immediate")

// recovery is the flags of "recover".
type recovery struct {
	waiting
	target              protocol.TargetText
	backupID, archiveID string
	instances           int32
	dryRun              bool
}

func recoverCommand(o Options) *cobra.Command {
	var r recovery
	cmd := &cobra.Command{
		Use:   "recover SOURCE NEW",
		Short: "Create a new Cluster from another's backups",
		Long: "Create the Cluster NEW with the spec of SOURCE and its data at a point in time, by default the latest. SOURCE is not changed. " +
			"Fields that the two cannot share are left out and listed. " +
			"The target is checked first if SOURCE has a running Pod. If SOURCE was deleted, apply a manifest with bootstrap.recovery instead.",
		Example: "  kubectl cnmsql recover demo copy --instances 1 --wait\n" +
			"  kubectl cnmsql recover demo old --target-time 2026-03-01T14:30:00Z --dry-run",
		Args: arguments(2, 2),
		ValidArgsFunction: func(cmd *cobra.Command, args []string, prefix string) ([]cobra.Completion, cobra.ShellCompDirective) {
			if len(args) > 0 {
				return nil, cobra.ShellCompDirectiveNoFileComp
			}
			anyArgs := &cobra.Command{Args: cobra.ArbitraryArgs} // a single name is invalid
			anyArgs.SetContext(cmd.Context())
			return complete(o)(anyArgs, args, prefix)
		},
		RunE: func(cmd *cobra.Command, args []string) error { return r.run(cmd, o, args[0], args[1]) },
	}
	f := cmd.Flags()
	f.StringVar(&r.target.Time, "target-time", "", "stop after this RFC 3339 time")
	f.StringVar(&r.target.GTID, "target-gtid", "", "stop once this GTID set is applied")
	f.StringVar(&r.target.BeforeGTID, "target-before-gtid", "", "stop just before this transaction")
	f.BoolVar(&r.target.Immediate, "target-immediate", false, "restore the base backup only")
	f.StringVar(&r.backupID, "backup-id", "", "the base backup; without a target, restore only it")
	f.StringVar(&r.archiveID, "archive-id", "", "the archive of an earlier Cluster named SOURCE")
	f.Int32Var(&r.instances, "instances", 0, "number of instances of NEW; by default that of SOURCE")
	f.BoolVar(&r.dryRun, "dry-run", false, "print the plan and the manifest; create nothing")
	r.flags(cmd, "NEW is ready, and show the progress", api.DefaultJobDeadline)
	cmd.MarkFlagsMutuallyExclusive("dry-run", "wait")
	return cmd
}

func (r *recovery) run(cmd *cobra.Command, o Options, sourceName, name string) error {
	if cmd.Flags().Changed("instances") && r.instances < 1 {
		return fmt.Errorf("--instances %d: must be at least 1", r.instances)
	}
	if r.backupID != "" && r.target == (protocol.TargetText{}) {
		r.target.Immediate = true
	}
	target, err := r.target.Parse()
	if err != nil {
		return fmt.Errorf("%s", targetFlags.Replace(err.Error()))
	}
	if target.Time.After(o.Now()) {
		return fmt.Errorf("--target-time %s is in the future: check its time zone, or leave it out for the latest point", r.target.Time)
	}
	c, source, err := withStore(cmd.Context(), o, sourceName)
	if err != nil {
		return err
	}
	cluster, notes, err := r.newCluster(source, name)
	if err != nil {
		return err
	}
	a, err := queryStore(cmd, o, c, source, protocol.Query{Plan: &protocol.PlanQuery{ArchiveID: r.archiveID, BackupID: r.backupID, Target: target}})
	var plan []string
	switch cause := protocol.CauseOf(err); {
	case err == nil:
		plan = view.Plan(*a.Plan)
		if own := cluster.Recovery(); a.Plan.ArchiveID != "" && a.Plan.ArchiveID != own.ArchiveID {
			own.ArchiveID = a.Plan.ArchiveID
			plan = slices.Insert(plan, 0, fmt.Sprintf("Use the archive %s, of an earlier Cluster named %s.", own.ArchiveID, source.Name))
		}
	case cmd.Context().Err() != nil:
		return err
	case slices.Contains(finalCauses, cause), r.dryRun && cause != protocol.CauseOther:
		return refusedTarget("recover", source.Name, err)
	default: // a source that is down is a reason to recover, and the archive may still reach the target
		_, _ = fmt.Fprintf(o.Err, "Warning: the target is not confirmed: %v\n", err)
		if r.archiveID == "" && precedesRecovery(source, target) {
			cluster.Recovery().ArchiveID = source.Status.Recovery.ArchiveID
		}
	}
	plan = append(plan, notes...)
	if r.dryRun {
		return printManifest(o, cluster, plan...)
	}
	return r.create(cmd.Context(), &request{o: o, c: c, cluster: client.ObjectKeyFromObject(cluster)}, cluster, plan)
}

// newCluster returns the Cluster that the flags describe, and a note on each difference from the source's spec.
func (r *recovery) newCluster(source *api.Cluster, name string) (*api.Cluster, []string, error) {
	model := source.DeepCopy()
	scaled := scaleTo(model, cmp.Or(r.instances, source.Spec.Instances))
	c, notes, err := recoveredCluster(model, name, api.RecoveryConfiguration{BackupID: r.backupID, ArchiveID: r.archiveID, RecoveryTarget: &api.RecoveryTarget{
		TargetTime: r.target.Time, TargetGTID: r.target.GTID, TargetBeforeGTID: r.target.BeforeGTID, TargetImmediate: r.target.Immediate,
	}})
	return c, append(notes, scaled...), err
}

// refusedTarget reports a failed check of a target. The check's advice on the spec is meant for a recovering Cluster.
func refusedTarget(verb, cluster string, err error) error {
	cause := protocol.CauseOf(err)
	if cause == protocol.CauseIncompatibleServer {
		err = fmt.Errorf("%w. Do that in the manifest of a new Cluster, not in %s: see docs/guide/change.md#upgrade-the-server", err, cluster)
	}
	return fmt.Errorf("cannot %s (%s): %w", verb, cause, err)
}

// precedesRecovery reports whether the status shows that a Cluster inherited the target from an earlier one of its name.
func precedesRecovery(c *api.Cluster, t protocol.Target) bool {
	spec, done := c.Recovery(), c.Status.Recovery
	if done == nil || !done.Automatic && (spec == nil || spec.Source != c.Name) {
		return false
	}
	if t.Kind == protocol.TargetTime {
		return done.EndTime != nil && !t.Time.After(done.EndTime.Time)
	}
	end, err := gtid.ParseAny(done.EndGTID)
	return err == nil && !t.GTIDs.IsEmpty() && end.Contains(t.GTIDs)
}

func (r *recovery) create(ctx context.Context, q *request, cluster *api.Cluster, plan []string) error {
	if err := refuseRetained(ctx, q.c, cluster); err != nil {
		return err
	}
	if err := q.c.Create(ctx, cluster, fieldOwner); apierrors.IsAlreadyExists(err) {
		return fmt.Errorf("the Cluster %s already exists, and a recovery never overwrites data: choose another name", cluster.Name)
	} else if err != nil {
		return fmt.Errorf("creating the Cluster %s: %w", cluster.Name, permitted(err, "create Clusters"))
	}
	for _, line := range plan {
		q.say("%s", line)
	}
	q.say("Cluster %s created", cluster.Name)
	if !r.wait {
		return nil
	}
	return q.complete(ctx, r.waiting, "kubectl delete mysql "+cluster.Name, func(ctx context.Context) (bool, string, error) {
		c, err := q.read(ctx)
		if err != nil {
			return false, "", err
		}
		return recovered(c)
	})
}

// refuseRetained keeps a new Cluster from adopting the volumes of an earlier recovery in place of recovering again.
func refuseRetained(ctx context.Context, c client.Reader, cluster *api.Cluster) error {
	if cluster.Spec.VolumeRetention == api.VolumesDelete {
		return nil
	}
	claims := &corev1.PersistentVolumeClaimList{}
	if err := c.List(ctx, claims, client.InNamespace(cluster.Namespace), client.MatchingLabels(cluster.Selector())); err != nil {
		return fmt.Errorf("looking for retained PVCs of %s: %w", cluster.Name, permitted(err, "list PVCs"))
	}
	for i := range claims.Items {
		if claim := &claims.Items[i]; claim.DeletionTimestamp == nil && metav1.GetControllerOfNoCopy(claim) == nil {
			return fmt.Errorf("the PVC %s belongs to a present or deleted Cluster %s, and a recovery never overwrites data: choose another name",
				claim.Name, cluster.Name)
		}
	}
	return nil
}

func recovered(c *api.Cluster) (bool, string, error) {
	st := c.Status
	switch condition := meta.FindStatusCondition(st.Conditions, api.ConditionRecovered); {
	case condition != nil && condition.Status == metav1.ConditionFalse && slices.Contains(finalCauses, protocol.Cause(condition.Reason)):
		return false, "", fmt.Errorf("the recovery is blocked (%s): %s; correct spec.bootstrap.recovery of %s, or delete the Cluster",
			condition.Reason, condition.Message, c.Name)
	case st.Phase == api.PhaseReady && condition != nil && condition.Reason == api.ReasonRecoveryIncomplete:
		return false, "", fmt.Errorf("%s is ready, but its data is incomplete (%s): %s", c.Name, condition.Reason, condition.Message)
	case st.Phase == api.PhaseReady && st.Recovery != nil && st.Recovery.EndTime != nil:
		done := fmt.Sprintf("%s is ready, recovered to %s", c.Name, view.Stamp(st.Recovery.EndTime.Time))
		if st.Recovery.Warning != "" {
			done += "\nWarning: " + st.Recovery.Warning
		}
		return true, done, nil
	case st.Phase == "":
		return false, "waiting for the operator", nil
	}
	return false, strings.TrimSuffix(string(st.Phase)+": "+st.PhaseReason, ": "), nil
}
