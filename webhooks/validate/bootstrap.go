package validate

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/apimachinery/pkg/util/validation/field"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/reserved"
)

// Limits of the server, in characters.
const (
	maxDatabaseName = 64
	maxUserName     = 32
)

var (
	// characterSets are MySQL's, in 8.0 as in 9.7.
	characterSets = strings.Fields(`armscii8 ascii big5 binary cp1250 cp1251 cp1256 cp1257 cp850 cp852 cp866 cp932 dec8 eucjpms euckr gb18030 gb2312 gbk
		geostd8 greek hebrew hp8 keybcs2 koi8r koi8u latin1 latin2 latin5 latin7 macce macroman sjis swe7 tis620 ucs2 ujis utf16 utf16le utf32 utf8mb3 utf8mb4`)
)

// bootstrap is validated only until the Cluster is established. After that it is immutable, so the user could not fix
// an error that a later version finds.
func bootstrap(c *api.Cluster) field.ErrorList {
	if c.Established() {
		return nil
	}
	if r := c.Recovery(); r != nil {
		return recovery(c, r)
	}
	path := spec.Child("bootstrap", "initdb")
	initdb := c.Spec.Bootstrap.InitDB
	errs := slices.Concat(
		name(path.Child("database"), initdb.Database, maxDatabaseName),
		name(path.Child("owner"), initdb.Owner, maxUserName),
		importSource(c),
	)
	if reserved.Reserved(initdb.Database) || reserved.RestoreDatabase(initdb.Database) {
		errs = append(errs, field.Invalid(path.Child("database"), initdb.Database, "is reserved for a system schema: use another name"))
	}
	if reserved.Account(initdb.Owner) {
		errs = append(errs, field.Invalid(path.Child("owner"), initdb.Owner, "is reserved by MySQL or the operator: use another name"))
	}
	if initdb.Owner == "" && (initdb.Secret == nil || initdb.Secret.Name == "") {
		// The owner defaults to the database's name.
		if utf8.RuneCountInString(initdb.Database) > maxUserName {
			errs = append(errs, field.Required(path.Child("owner"), fmt.Sprintf(
				"the owner defaults to the database name, which is longer than the %d characters allowed for an account: set owner", maxUserName)))
		}
		if reserved.Account(initdb.Database) {
			errs = append(errs, field.Required(path.Child("owner"), "the owner defaults to the database name, which is a "+
				"reserved account name: set owner"))
		}
	}
	for i, statement := range initdb.PostInitSQL {
		if strings.Trim(statement, "; \t\r\n") == "" {
			errs = append(errs, field.Invalid(path.Child("postInitSQL").Index(i), statement, "is empty: remove it"))
		}
	}
	return append(errs, characters(path, initdb.CharacterSet, initdb.Collation)...)
}

// characters refuses an unknown character set or collation. Creating the database would fail, and initialization would
// repeat forever.
func characters(path *field.Path, set, collation string) field.ErrorList {
	var errs field.ErrorList
	if set != "" && !slices.Contains(characterSets, charset(set)) {
		errs = append(errs, field.Invalid(path.Child("characterSet"), set, "is not a MySQL character set: use one such as "+
			"utf8mb4, or remove it"))
	}
	of, kind, _ := strings.Cut(collation, "_") // a collation's name begins with its character set
	switch {
	case collation == "":
	case !slices.Contains(characterSets, charset(of)) || kind == "" && charset(of) != "binary":
		errs = append(errs, field.Invalid(path.Child("collation"), collation, "is not a MySQL collation: use one such as "+
			"utf8mb4_0900_ai_ci, or remove it"))
	case set != "" && charset(of) != charset(set):
		errs = append(errs, field.Invalid(path.Child("collation"), collation, fmt.Sprintf("does not belong to character set %s: "+
			"correct or remove one of them", set)))
	}
	return errs
}

// charset returns the server's name for a character set. utf8 is an older name of utf8mb3.
func charset(name string) string {
	if name = strings.ToLower(name); name == "utf8" {
		return "utf8mb3"
	}
	return name
}

func name(path *field.Path, value string, most int) field.ErrorList {
	var errs field.ErrorList
	if n := utf8.RuneCountInString(value); n > most {
		errs = append(errs, field.Invalid(path, value, fmt.Sprintf("has %d characters: use at most %d", n, most)))
	}
	invalidRune := func(r rune) bool { return r > 0xFFFF || strings.ContainsRune("\x00\n\r", r) }
	if strings.ContainsFunc(value, invalidRune) || !utf8.ValidString(value) || strings.HasSuffix(value, " ") {
		errs = append(errs, field.Invalid(path, value, "must be valid UTF-8 without line breaks, NUL bytes, trailing "+
			"spaces or characters above U+FFFF (such as emoji): use another name"))
	}
	return errs
}

// bootstrapChange refuses a change after initialization: it would have no effect, but would look as if it had.
func bootstrapChange(before, after *api.Cluster) field.ErrorList {
	if before.Established() && (before.Recovery() != nil || after.Recovery() != nil) {
		return recoveryChange(before, after)
	}
	// A finished import may be removed, so that the manifest does not depend on its source for ever.
	was := before.Spec.Bootstrap.InitDB.DeepCopy()
	if was != nil && after.Spec.Import() == nil {
		was.Import = nil
	}
	if before.Established() && !equality.Semantic.DeepEqual(was, after.Spec.Bootstrap.InitDB) {
		return field.ErrorList{field.Forbidden(spec.Child("bootstrap"), "is immutable once the Cluster is initialized: revert the change")}
	}
	return importChange(before, after)
}

// Unfollowed warns about changes that have no effect because they apply only when the first instance is initialized,
// and explains how to make them. They are not refused, so that the spec can reflect what the user did by hand.
// It also warns of a change that gives up long-term backups.
func Unfollowed(before, after *api.Cluster) []string {
	if !before.Established() {
		return nil
	}
	return slices.Concat(repeatedRecovery(before, after), removedExtensions(before, after), releasedLongTerm(before, after))
}

// passwords maps the password Secrets that the operator generates to their accounts.
func passwords(c *api.Cluster) map[string]string {
	return map[string]string{
		c.Name + "-app": "the application", c.Name + "-root": "root",
		c.ReplicationSecretName(): "replication", c.ControlSecretName(): "the instance manager",
	}
}

// secrets refuses a password Secret that belongs to another account, which would give both the same password, or that
// holds a certificate.
func secrets(c *api.Cluster) field.ErrorList {
	var errs field.ErrorList
	own := passwords(c)
	check := func(path *field.Path, name, mine string) {
		for _, problem := range validation.IsDNS1123Subdomain(name) {
			errs = append(errs, field.Invalid(path, name, problem))
		}
		if whose, taken := own[name]; taken && whose != mine {
			errs = append(errs, field.Invalid(path, name, "is already the Secret of "+whose+": use another Secret"))
		}
		if issued(c, name) {
			errs = append(errs, field.Invalid(path, name, "is a certificate Secret of this Cluster: use another Secret"))
		}
	}
	if r := c.Spec.RootPasswordSecret; r != nil {
		check(spec.Child("rootPasswordSecret", "name"), r.Name, "root")
	}
	if i := c.Spec.Bootstrap.InitDB; i != nil && i.Secret != nil {
		check(spec.Child("bootstrap", "initdb", "secret", "name"), i.Secret.Name, "the application")
	}
	if r := c.Recovery(); r != nil && r.Secret != nil {
		check(recoveryPath.Child("secret", "name"), r.Secret.Name, "the application")
	}
	return errs
}
