package validate

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation/field"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

// dialect is that of the Cluster's flavor, or the default for a flavor that flavorAndMode refuses.
func dialect(c *api.Cluster) *flavor.Dialect {
	d, err := flavor.DialectOf(flavor.Flavor(c.Spec.Flavor))
	if err != nil {
		return flavor.Default()
	}
	return d
}

func isMariaDB(c *api.Cluster) bool { return dialect(c).IsMariaDB() }

// mariadbCharacters refuses a character set or collation that only MySQL has. MariaDB 11.4.5 added the _0900_
// collations as aliases.
func mariadbCharacters(c *api.Cluster) field.ErrorList {
	if !isMariaDB(c) || c.Established() || c.Recovery() != nil {
		return nil
	}
	path, initdb := spec.Child("bootstrap", "initdb"), c.Spec.Bootstrap.InitDB
	var errs field.ErrorList
	if charset(initdb.CharacterSet) == "gb18030" {
		errs = append(errs, field.Invalid(path.Child("characterSet"), initdb.CharacterSet, "is not a MariaDB character set: use utf8mb4, or remove it"))
	}
	collation, version := strings.ToLower(initdb.Collation), target(c).Server.Version
	old := version != flavor.Version{} && !version.AtLeast(11, 4, 5)
	if strings.HasPrefix(collation, "gb18030_") || old && strings.Contains(collation, "_0900_") {
		errs = append(errs, field.Invalid(path.Child("collation"), initdb.Collation, "is a MySQL collation that this MariaDB "+
			"version does not have: use one such as utf8mb4_uca1400_ai_ci, or remove it"))
	}
	return errs
}

// targetFlavor refuses a recovery target in the GTID format of the other flavor.
func targetFlavor(c *api.Cluster, t protocol.Target) error {
	switch {
	case t.GTIDs.IsEmpty() || t.IsPosition() == isMariaDB(c):
		return nil
	case t.IsPosition():
		return errors.New("has a MariaDB GTID, but spec.flavor is mysql: use a MySQL GTID (uuid:number), or set flavor to mariadb")
	}
	return errors.New("has a MySQL GTID, but spec.flavor is mariadb: use a MariaDB GTID (domain-server-sequence), such as 0-1-100")
}

func untestedSeries(c *api.Cluster) string {
	if s := target(c).Server; s.Untested() {
		path, _ := imageField(c)
		return fmt.Sprintf("%s: %s %s is newer than any series that the operator is tested with. Use %s for production",
			path, s.Dialect().Name, s.Version, target(c).Product())
	}
	return ""
}

func oneAcknowledgement(c *api.Cluster) string {
	if !isMariaDB(c) || !c.SemiSyncEnabled() || c.Spec.MaxSyncReplicas < 2 {
		return ""
	}
	name := "maxSyncReplicas"
	if c.Spec.MinSyncReplicas > 1 {
		name = "minSyncReplicas"
	}
	return "spec." + name + ": values above 1 have no effect, because MariaDB always waits for exactly one acknowledgement. Set it to 1"
}

// ignoredImageVariables warns about the variables that configure the official image's entrypoint.
func ignoredImageVariables(c *api.Cluster) string {
	var names []string
	for _, e := range c.Spec.Env {
		if isMariaDB(c) && strings.HasPrefix(e.Name, "MARIADB_") {
			names = append(names, e.Name)
		}
	}
	if len(names) == 0 {
		return ""
	}
	slices.Sort(names)
	return "spec.env: the image's entrypoint does not run, so " + strings.Join(names, ", ") + " will not configure the server. " +
		"Use spec.bootstrap.initdb and spec.rootPasswordSecret"
}
