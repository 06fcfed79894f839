package validate

import (
	"fmt"
	"regexp"
	"slices"

	"k8s.io/apimachinery/pkg/util/validation/field"

	api "cnmsql.co/operator/api/v1alpha1"
)

// dangers are the checks for errors that would endanger existing data: another kind of server on it, or a second
// writer. With such an error no instance gets a Pod, even one that had one.
var dangers = []func(*api.Cluster) field.ErrorList{
	flavorAndMode,
	groupFlavor,
	primaryLease,
}

// otherChecks are all other checks. Admission refuses their errors, and nothing new is created from such a spec. An
// instance with data is still recreated: a later version may be stricter than the one that admitted the spec, and must
// not keep a working instance down. The API server itself rejects an invalid Pod, and the instance manager a
// configuration that no server starts with.
var otherChecks = []func(*api.Cluster) field.ErrorList{
	clusterName,
	profileNeeds,
	instanceCount,
	syncReplicas,
	semiSync,
	groupReplication,
	heartbeat,
	image,
	parameters,
	configFiles,
	extensions,
	storage,
	bootstrap,
	recoverIfExists,
	mariadbCharacters,
	secrets,
	certificates,
	inheritedMetadata,
	environment,
	placement,
	affinity,
	resources,
	securityContexts,
	sidecars,
	monitoring,
	delays,
	failoverPolicy,
	neverPromote,
	fencingMethod,
	failureTimeout,
	autoReinit,
	maintenance,
	maintenanceWindows,
	managedServices,
	managedRoles,
	backupConfiguration,
	archiving,
	externalClusters,
	replica,
}

// Cluster returns what is wrong with a Cluster by itself; nothing if it is valid.
func Cluster(c *api.Cluster) field.ErrorList { return find(c, slices.Concat(dangers, otherChecks)) }

// hazards are the checks for settings that work, but can lose or expose data. Admission refuses to introduce one. A Cluster
// that has one stays valid, so that the operator keeps scaling and updating it.
var hazards = []func(*api.Cluster) field.ErrorList{
	archivingRuledOut,
	movingTag,
	defaultBinlogClass,
	ambiguousImport,
	implicitGlobalGrants,
	threadPool,
	unclonedEngine,
}

// Create returns why a new Cluster is refused.
func Create(c *api.Cluster) field.ErrorList { return slices.Concat(Cluster(c), find(c, hazards)) }

// newHazards returns the hazards that after has and before has not.
func newHazards(before, after *api.Cluster) field.ErrorList {
	had := find(before, hazards)
	return slices.DeleteFunc(find(after, hazards), func(e *field.Error) bool {
		return slices.ContainsFunc(had, func(old *field.Error) bool { return fault(old) == fault(e) })
	})
}

// Dangers returns only the errors that would endanger existing data.
func Dangers(c *api.Cluster) field.ErrorList { return find(c, dangers) }

func find(c *api.Cluster, checks []func(*api.Cluster) field.ErrorList) field.ErrorList {
	c = c.Resolved()
	var errs field.ErrorList
	for _, check := range checks {
		errs = append(errs, check(c)...)
	}
	return errs
}

// changes are the additional checks for an update.
var changes = []func(before, after *api.Cluster) field.ErrorList{
	immutable,
	groupNameChange,
	storageChange,
	bootstrapChange,
	copiedOwnerChange,
	imageChange,
	parametersChange,
	servicesChange,
	replicaChange,
}

// Update returns what is wrong with after, by itself and as a change of before.
func Update(before, after *api.Cluster) field.ErrorList {
	errs := slices.Concat(Cluster(after), profileChange(before, after), harmfulOmissions(before, after), newHazards(before, after))
	before, after = before.Resolved(), after.Resolved()
	for _, check := range changes {
		errs = append(errs, check(before, after)...)
	}
	return errs
}

// Change returns the errors that after introduces, which refuse it, and those that before already had. The latter were
// stored while the webhook was unavailable, and must not block a fix to something else.
func Change(before, after *api.Cluster) (refused, known field.ErrorList) {
	stored := map[string]int{}
	for _, e := range Cluster(before) {
		stored[fault(e)]++
	}
	for _, e := range Update(before, after) {
		if stored[fault(e)] > 0 {
			stored[fault(e)]--
			known = append(known, e)
		} else {
			refused = append(refused, e)
		}
	}
	return refused, known
}

// fault identifies an error, regardless of its position in a list or file and of its message.
func fault(e *field.Error) string {
	return fmt.Sprintf("%s %s %s", e.Type, position.ReplaceAllString(e.Field, "[]"), line.ReplaceAllString(fmt.Sprint(e.BadValue), ".cnf"))
}

var (
	position = regexp.MustCompile(`\[\d+\]`)
	line     = regexp.MustCompile(`\.cnf:\d+`)
)

var spec = field.NewPath("spec")
