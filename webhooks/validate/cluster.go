package validate

import (
	"fmt"
	"regexp"
	"slices"

	"k8s.io/apimachinery/pkg/util/validation/field"

	api "cnmsql.co/operator/api/v1alpha1"
)

// dangers are the checks of what would endanger data that there are: another kind of server on them, or a second one that
// writes. By what they find no instance gets a Pod, even where it had one.
var dangers = []func(*api.Cluster) field.ErrorList{
	flavorAndMode,
	groupFlavor,
	primaryLease,
}

// demands are all others. What they find is refused when it is written, and nothing new is made by it. An instance that has
// data is made again all the same: a later version may demand more than the one that took the specification, and is not to
// keep down what ran before. What no Pod can be made from the API server refuses by itself, with which no server starts its
// manager.
var demands = []func(*api.Cluster) field.ErrorList{
	clusterName,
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
	maintenance,
	managedServices,
	managedRoles,
	backupConfiguration,
	archiving,
	externalClusters,
}

// Cluster returns what is wrong with a Cluster, by itself; nothing when it can be carried out.
func Cluster(c *api.Cluster) field.ErrorList { return find(c, slices.Concat(dangers, demands)) }

// Dangers returns of that what would endanger data that there are.
func Dangers(c *api.Cluster) field.ErrorList { return find(c, dangers) }

func find(c *api.Cluster, checks []func(*api.Cluster) field.ErrorList) field.ErrorList {
	c = c.DeepCopy()
	c.Default()
	var errs field.ErrorList
	for _, check := range checks {
		errs = append(errs, check(c)...)
	}
	return errs
}

// changes are what an update must pass besides.
var changes = []func(before, after *api.Cluster) field.ErrorList{
	immutable,
	groupNameChange,
	storageChange,
	bootstrapChange,
	imageChange,
	parametersChange,
	servicesChange,
}

// Update returns what is wrong with after, by itself and as a change of before.
func Update(before, after *api.Cluster) field.ErrorList {
	errs := Cluster(after)
	before, after = before.DeepCopy(), after.DeepCopy()
	before.Default()
	after.Default()
	for _, check := range changes {
		errs = append(errs, check(before, after)...)
	}
	return errs
}

// Change returns what is newly wrong with after, which refuses it, and what was as wrong with before: that was stored while
// nobody could be asked, and is no reason to refuse what mends something else.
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

// fault tells one thing that is wrong from another, wherever in a list or a file it stands and whatever is said of it.
func fault(e *field.Error) string {
	return fmt.Sprintf("%s %s %s", e.Type, position.ReplaceAllString(e.Field, "[]"), line.ReplaceAllString(fmt.Sprint(e.BadValue), ".cnf"))
}

var (
	position = regexp.MustCompile(`\[\d+\]`)
	line     = regexp.MustCompile(`\.cnf:\d+`)
)

var spec = field.NewPath("spec")
