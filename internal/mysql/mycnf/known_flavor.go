package mycnf

import (
	"fmt"
	"slices"
	"strings"
)

// catalog has the option names of one flavor.
type catalog struct {
	// product names the versions that the list is from.
	product     string
	names       map[string]bool
	equivalents map[string]string
	// exact: the server has no synonyms with the words source and replica, so names are listed as it spells them.
	exact bool
}

var defaultCatalog = catalog{product: "MySQL 9.7", names: listed}

func (t Target) catalog() catalog {
	if own := t.Server.Dialect().OptionCatalog(); own != nil {
		return catalog{product: own.Product, names: own.Names, equivalents: own.Equivalents, exact: true}
	}
	return defaultCatalog
}

// Product names the server whose options Strangers and Knows go by.
func (t Target) Product() string { return t.catalog().product }

// Knows reports whether the flavor has an option without any declared extension, or the name starts with loose_.
func (t Target) Knows(key string) bool {
	c := t.catalog()
	if !c.exact {
		return isKnown(key) || t.tunesGroup(key)
	}
	return strings.HasPrefix(plainName(key), "loose_") || slices.ContainsFunc(readings(key), c.has)
}

// has also knows an option of a named key cache, such as hot.key_buffer_size.
func (c catalog) has(name string) bool {
	_, ofCache, _ := strings.Cut(name, ".")
	return c.names[name] || c.names[ofCache]
}

// onlyMariaDB begin the names of common MariaDB options that no MySQL or Percona Server has. The catalog cannot decide
// that, because Percona Server shares many options with MariaDB.
var onlyMariaDB = []string{
	"aria_", "gtid_strict_mode", "gtid_domain_id", "gtid_ignore_duplicates", "replica_parallel_threads",
	"replica_parallel_mode", "innodb_force_primary_key", "innodb_snapshot_isolation", "log_bin_compress", "log_basename",
}

// foreign refuses an option that only the other flavor has. Without a flavor in the target, nothing is refused.
func (t Target) foreign(key string) (reason, remedy string, refused bool) {
	const orLoose = "remove it, or prefix it with loose_"
	if t.Server.Flavor == "" || t.Server.Untested() || t.Knows(key) {
		return "", "", false
	}
	name, c := identity(key), t.catalog()
	if !c.exact {
		return "it is a MariaDB option, and MySQL would not start with it", orLoose,
			slices.ContainsFunc(onlyMariaDB, func(start string) bool { return strings.HasPrefix(name, start) })
	}
	if !isKnown(key) {
		return "", "", false
	}
	remedy = orLoose
	if old := strings.NewReplacer("replica", "slave", "source", "master").Replace(name); c.has(old) {
		remedy = "use " + old
	}
	if own, found := c.equivalents[name]; found {
		remedy = "use " + own
	}
	return fmt.Sprintf("it is a MySQL option that %s does not have", t.Server.Dialect().Name), remedy, true
}
