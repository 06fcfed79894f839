package validate

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/util/validation/field"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/reserved"
	"cnmsql.co/operator/internal/protocol"
)

// Restore returns what is wrong with a Restore by itself. Its Cluster need not exist yet.
func Restore(r *api.Restore) field.ErrorList {
	s := &r.Spec
	errs := slices.Concat(jobTemplate(spec.Child("jobTemplate"), s.JobTemplate), restoreSource(s), restoreNames(s), restoreOverlaps(s), restoreExact(s), restoreUndo(s))
	if path := spec.Child("cluster", "name"); s.Cluster.Name == "" {
		errs = append(errs, field.Required(path, "name the Cluster to load into"))
	} else {
		errs = append(errs, named(path, s.Cluster.Name)...)
	}
	if _, err := RestoreTarget(s); err != nil {
		errs = append(errs, field.Invalid(spec.Child("recoveryTarget"), field.OmitValueType{}, err.Error()))
	}
	return errs
}

// CreateRestore returns why a new Restore is refused. One that exists without a target still runs.
func CreateRestore(r *api.Restore) field.ErrorList {
	errs := Restore(r)
	if s := &r.Spec; s.Replace && s.Undo == nil && s.RecoveryTarget == nil && s.Backup == nil && s.BackupID == "" && s.Source == "" {
		errs = append(errs, field.Required(spec.Child("recoveryTarget"), "replace would load the latest archived state, which includes any mistake: "+
			"set targetBeforeGTID or targetTime; if you mean the latest state, write recoveryTarget: {} (--target-latest)"))
	}
	return errs
}

// RestoreInto returns what is wrong with a valid Restore for its Cluster.
func RestoreInto(r *api.Restore, c *api.Cluster) field.ErrorList {
	if r.Spec.Undo != nil {
		return undoInto(r.Spec.Undo, c)
	}
	target, err := RestoreTarget(&r.Spec)
	if err == nil {
		err = targetFlavor(c, target)
	}
	if err != nil {
		return field.ErrorList{field.Invalid(spec.Child("recoveryTarget"), field.OmitValueType{}, err.Error())}
	}
	return nil
}

// RestoreChange refuses every change of the spec.
func RestoreChange(before, after *api.Restore) field.ErrorList {
	if !equality.Semantic.DeepEqual(before.Spec, after.Spec) {
		return field.ErrorList{field.Forbidden(spec, "is immutable: create a new Restore")}
	}
	return nil
}

// RestoreAdvice returns the warnings for a valid Restore.
func RestoreAdvice(r *api.Restore) (warnings []string) {
	s := &r.Spec
	if s.Replace && !s.Exact && len(s.Databases) > 0 && s.Into == "" {
		warnings = append(warnings, "spec.exact: is not set, so newer tables, views and routines stay, and a newer table's foreign key "+
			"makes the Restore fail; to undo a schema migration, set it (--exact)")
	}
	return warnings
}

// restoreExact refuses exact for anything but whole databases that are replaced.
func restoreExact(s *api.RestoreSpec) (errs field.ErrorList) {
	if !s.Exact {
		return nil
	}
	if !s.Replace {
		errs = append(errs, field.Required(spec.Child("replace"), "exact replaces the databases: set replace too"))
	}
	if len(s.Tables) > 0 {
		errs = append(errs, field.Forbidden(spec.Child("tables"), "exact restores whole databases: name them in databases, or remove exact"))
	}
	if s.SkipUnsupported {
		errs = append(errs, field.Forbidden(spec.Child("skipUnsupported"), "exact restores every table: remove skipUnsupported or exact"))
	}
	if s.Into != "" {
		errs = append(errs, field.Forbidden(spec.Child("into"), "exact restores databases under their own names: remove into or exact"))
	}
	return errs
}

// RestoreTarget parses the target of a Restore, with its default.
func RestoreTarget(s *api.RestoreSpec) (protocol.Target, error) {
	t := cmp.Or(s.RecoveryTarget, &api.RecoveryTarget{TargetImmediate: s.Backup != nil || s.BackupID != ""})
	return protocol.TargetText{Time: t.TargetTime, GTID: t.TargetGTID, BeforeGTID: t.TargetBeforeGTID, Immediate: t.TargetImmediate}.Parse()
}

func restoreSource(s *api.RestoreSpec) field.ErrorList {
	switch {
	case s.Backup == nil && s.Source == "":
		return nil
	case s.Backup == nil:
		return named(spec.Child("source"), s.Source)
	case s.Source != "":
		return field.ErrorList{field.Forbidden(spec.Child("source"), "backup and source exclude each other: remove one")}
	case s.BackupID != "":
		return field.ErrorList{field.Forbidden(spec.Child("backupID"), "backup already selects the backup: remove one of them")}
	case s.ArchiveID != "":
		return field.ErrorList{field.Forbidden(spec.Child("archiveID"), "backup already selects the archive: remove archiveID")}
	}
	return named(spec.Child("backup", "name"), s.Backup.Name)
}

func restoreNames(s *api.RestoreSpec) (errs field.ErrorList) {
	check := func(path *field.Path, name string, rule func(string) error) {
		if err := rule(name); err != nil {
			errs = append(errs, field.Invalid(path, name, err.Error()))
		}
	}
	if len(s.Databases)+len(s.Tables) == 0 && s.Undo == nil {
		errs = append(errs, field.Required(spec.Child("tables"), "name the tables or the databases to restore"))
	}
	for i, name := range s.Databases {
		check(spec.Child("databases").Index(i), string(name), userDatabase)
	}
	for i, t := range s.Tables {
		check(spec.Child("tables").Index(i).Child("database"), string(t.Database), userDatabase)
		check(spec.Child("tables").Index(i).Child("name"), t.Name, identifier)
	}
	if s.Into != "" {
		check(spec.Child("into"), string(s.Into), destinationDatabase)
	}
	return errs
}

func destinationDatabase(name string) error {
	if reserved.RestoreDatabase(name) {
		return errors.New("is reserved for the operator: use another name")
	}
	return userDatabase(name)
}

func userDatabase(name string) error {
	if reserved.NeverUsers(name) || reserved.WorkingDatabase(name) {
		return errors.New("is a database of the server or the operator: name one of your own")
	}
	return identifier(name)
}

// identifier returns why no server has a database or table of this name.
func identifier(name string) error {
	const longest = 64
	switch {
	case name == "" || utf8.RuneCountInString(name) > longest:
		return fmt.Errorf("must have 1 to %d characters", longest)
	case !utf8.ValidString(name) || strings.ContainsFunc(name, func(r rune) bool { return r == 0 || r > 0xFFFF }):
		return errors.New("must not contain a zero byte, or characters beyond U+FFFF such as emoji")
	case strings.HasSuffix(name, " "):
		return errors.New("must not end with a space")
	case strings.HasPrefix(name, "#mysql50#"):
		return errors.New("must not begin with #mysql50#")
	}
	return nil
}

// restoreOverlaps finds what is named twice, and tables that into would give the same name.
func restoreOverlaps(s *api.RestoreSpec) (errs field.ErrorList) {
	for i, name := range s.Databases {
		if slices.Index(s.Databases, name) < i {
			errs = append(errs, field.Duplicate(spec.Child("databases").Index(i), name))
		}
	}
	for i, t := range s.Tables {
		path, text := spec.Child("tables").Index(i), string(t.Database)+"."+t.Name
		first := slices.IndexFunc(s.Tables, func(other api.TableName) bool { return other.Name == t.Name })
		switch {
		case slices.Index(s.Tables, t) < i:
			errs = append(errs, field.Duplicate(path, text))
		case slices.Contains(s.Databases, t.Database):
			errs = append(errs, field.Invalid(path, text, "is in a database that is restored whole: remove one of the two"))
		case s.Into != "" && first < i:
			errs = append(errs, field.Invalid(path, text,
				fmt.Sprintf("would get the same name in %s as spec.tables[%d]: use one Restore for each, with different into", s.Into, first)))
		}
	}
	return errs
}
