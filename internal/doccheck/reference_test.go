package doccheck

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/token"
	"os"
	"reflect"
	"regexp"
	"strings"
	"testing"

	apiextensions "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"sigs.k8s.io/yaml"

	api "cnmsql.co/operator/api/v1alpha1"
)

// The field tables are generated from the CRDs.
func TestTheReferenceListsEveryField(t *testing.T) {
	listed := map[reflect.Type]string{
		reflect.TypeFor[api.ObjectStore](): "", reflect.TypeFor[api.VolumeStore](): "", reflect.TypeFor[api.JobTemplate](): "",
		reflect.TypeFor[api.StorageConfiguration](): "", reflect.TypeFor[api.ServiceTemplate](): "", reflect.TypeFor[api.EmbeddedMetadata](): "",
		reflect.TypeFor[api.Grant](): "", reflect.TypeFor[api.RecoveryTarget](): "", reflect.TypeFor[api.JobProgress](): "",
		reflect.TypeFor[api.TransactionCount](): "", reflect.TypeFor[api.GTIDCheckpoint](): "", reflect.TypeFor[api.AcceptedStorage](): "",
	}
	comments := fieldComments(t)
	for _, table := range []struct {
		name, plural, part string
		of                 reflect.Type
		least              int
	}{
		{"spec", "clusters", "spec", reflect.TypeFor[api.ClusterSpec](), 30},
		{"status", "clusters", "status", reflect.TypeFor[api.ClusterStatus](), 30},
		{"Backup spec", "backups", "spec", reflect.TypeFor[api.BackupSpec](), 5},
		{"Backup status", "backups", "status", reflect.TypeFor[api.BackupStatus](), 10},
		{"ScheduledBackup spec", "scheduledbackups", "spec", reflect.TypeFor[api.ScheduledBackupSpec](), 10},
		{"ScheduledBackup status", "scheduledbackups", "status", reflect.TypeFor[api.ScheduledBackupStatus](), 4},
		{"Restore spec", "restores", "spec", reflect.TypeFor[api.RestoreSpec](), 8},
		{"Restore status", "restores", "status", reflect.TypeFor[api.RestoreStatus](), 10},
		{"Database spec", "databases", "spec", reflect.TypeFor[api.DatabaseSpec](), 4},
		{"Database status", "databases", "status", reflect.TypeFor[api.DatabaseStatus](), 4},
		{"DatabaseUser spec", "databaseusers", "spec", reflect.TypeFor[api.DatabaseUserSpec](), 4},
		{"DatabaseUser status", "databaseusers", "status", reflect.TypeFor[api.DatabaseUserStatus](), 4},
	} {
		r := reference{t: t, listed: listed, comments: comments}
		r.fields(table.part, table.of, schemaOf(t, table.plural).Properties[table.part])
		if len(r.rows) < table.least {
			t.Errorf("%d fields of %s: does this test still look at anything?", len(r.rows), table.name)
		}
		generated(t, "reference/api.md", table.name, "| field | type | |\n| --- | --- | --- |\n"+strings.Join(r.rows, ""))
	}
}

// clusterSchema is the CRD's schema of a Cluster.
func clusterSchema(t *testing.T) *apiextensions.JSONSchemaProps {
	t.Helper()
	return schemaOf(t, "clusters")
}

func schemaOf(t *testing.T, plural string) *apiextensions.JSONSchemaProps {
	t.Helper()
	raw, err := os.ReadFile("../../config/crd/bases/mysql.cnmsql.co_" + plural + ".yaml")
	if err != nil {
		t.Fatal(err)
	}
	crd := apiextensions.CustomResourceDefinition{}
	if err := yaml.UnmarshalStrict(raw, &crd); err != nil {
		t.Fatal(err)
	}
	return crd.Spec.Versions[0].Schema.OpenAPIV3Schema
}

// reference collects the rows of a table.
type reference struct {
	t    *testing.T
	rows []string
	// listed has the first path of each type that several fields share.
	listed map[reflect.Type]string
	// comments describe the status fields whose description the CRD leaves out.
	comments map[string]string
}

// privateMarker marks a status field that only the operator and its instances rely on.
const privateMarker = "+cnmsql:private"

// fieldComments maps Type and Type.Field to their doc comments, without markers. For a private field, it also maps that
// name with privateMarker to the start of its description.
func fieldComments(t *testing.T) map[string]string {
	t.Helper()
	comments, marker, owner := map[string]string{}, regexp.MustCompile(`(?m)^\+.*`), ""
	text := func(c *ast.CommentGroup) string { return strings.TrimSpace(marker.ReplaceAllString(c.Text(), "")) }
	var declared *ast.CommentGroup
	for _, file := range parseSources(t, token.NewFileSet(), "api/v1alpha1") {
		for node := range ast.Preorder(file) {
			switch n := node.(type) {
			case *ast.GenDecl:
				declared = n.Doc
			case *ast.TypeSpec:
				owner = n.Name.Name
				comments[owner] = text(declared)
			case *ast.Field:
				if n.Tag != nil && len(n.Names) == 1 {
					comments[owner+"."+n.Names[0].Name] = text(n.Doc)
					if strings.Contains(n.Doc.Text(), privateMarker) {
						comments[owner+"."+n.Names[0].Name+privateMarker] = "**Private.** "
					}
				}
			}
		}
	}
	return comments
}

// fields walks through a type and its schema. Kubernetes' own types are named, not expanded.
func (r *reference) fields(path string, of reflect.Type, schema apiextensions.JSONSchemaProps) {
	for field := range of.Fields() {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		if name == "" { // inline
			r.fields(path, field.Type, schema)
			continue
		}
		properties, is := schema.Properties[name]
		if !is {
			r.t.Errorf("the schema has no %s.%s", path, name)
			continue
		}
		if properties.Description == "" && strings.HasPrefix(path, "status.") {
			properties.Description = cmp.Or(r.comments[of.Name()+"."+field.Name], r.comments[field.Type.Name()])
		}
		properties.Description = r.comments[of.Name()+"."+field.Name+privateMarker] + properties.Description
		r.field(path+"."+name, field.Type, properties)
	}
}

func (r *reference) field(path string, of reflect.Type, schema apiextensions.JSONSchemaProps) {
	inner, what := of, ""
	element := schema
	for {
		switch inner.Kind() {
		case reflect.Pointer:
			inner = inner.Elem()
			continue
		case reflect.Slice:
			inner, what, path = inner.Elem(), "list of ", path+"[]"
			element = *element.Items.Schema
			continue
		case reflect.Map:
			inner, what, path = inner.Elem(), "map of ", path+".*"
			element = *element.AdditionalProperties.Schema
			continue
		}
		break
	}
	if schema.Description == "" {
		r.t.Errorf("kubectl explain has no description of %s: add a comment to the field", path)
	}
	// The page's introduction defines SecretKeySelector.
	ours := inner.Kind() == reflect.Struct && strings.HasPrefix(inner.PkgPath(), "cnmsql.co/") && inner != reflect.TypeFor[api.SecretKeySelector]()
	r.rows = append(r.rows, fmt.Sprintf("| `%s` | %s%s | %s |\n", path, what, typeName(inner, element, ours), describeField(schema, element)))
	if first, shared := r.listed[inner]; shared && first != "" {
		r.rows = append(r.rows, fmt.Sprintf("| `%s.*` | | As in the Cluster's `%s`. |\n", path, first))
	} else if ours {
		if shared {
			r.listed[inner] = path
		}
		r.fields(path, inner, element)
	}
}

func typeName(of reflect.Type, schema apiextensions.JSONSchemaProps, ours bool) string {
	switch {
	case ours:
		return "object"
	case len(schema.Enum) > 0:
		values := make([]string, 0, len(schema.Enum))
		for _, v := range schema.Enum {
			values = append(values, "`"+strings.Trim(string(v.Raw), `"`)+"`")
		}
		return strings.Join(values, ", ")
	case of.Kind() == reflect.Struct:
		return of.Name()
	case of.Kind() == reflect.String:
		return "string"
	}
	return schema.Type
}

// The limits of a Duration and a Quantity, which the page's introduction states.
const (
	durationLimits = "at most 16 characters; matches `^([0-9]{1,6}(\\.[0-9]{1,9})?(ms\\|s\\|m\\|h))+$`"
	quantityLimits = "matches `^(\\+\\|-)?(([0-9]+(\\.[0-9]*)?)\\|(\\.[0-9]+))(([KMGTPE]i)\\|[numkMGTPE]\\|([eE](\\+\\|-)?(([0-9]+(\\.[0-9]*)?)\\|(\\.[0-9]+))))?$`"
)

// describeField is the comment of the field, and the limits that the schema has beside it.
func describeField(schema, element apiextensions.JSONSchemaProps) string {
	text := strings.Join(strings.Fields(schema.Description), " ")
	var limits []string
	add := func(format string, args ...any) { limits = append(limits, fmt.Sprintf(format, args...)) }
	if v := schema.Default; v != nil && !strings.Contains(text, "efault") {
		add("default %s", v.Raw)
	}
	for _, s := range []*apiextensions.JSONSchemaProps{&schema, &element} {
		if s.Minimum != nil {
			add("at least %v", *s.Minimum)
		}
		if s.Maximum != nil {
			add("at most %v", *s.Maximum)
		}
		if s.MaxLength != nil {
			add("at most %d characters", *s.MaxLength)
		}
		if s.MaxItems != nil {
			add("at most %d", *s.MaxItems)
		}
		if s.Pattern != "" {
			add("matches `%s`", strings.ReplaceAll(s.Pattern, "|", `\|`))
		}
		for _, rule := range s.XValidations {
			add("%s", rule.Message)
		}
		if reflect.DeepEqual(schema, element) {
			break
		}
	}
	own := strings.NewReplacer(durationLimits+"; ", "", quantityLimits+"; ", "").Replace(strings.Join(limits, "; ") + "; ")
	if own = strings.TrimSuffix(own, "; "); own != "" {
		text += " *" + own + "*"
	}
	return strings.ReplaceAll(text, "\n", " ")
}
