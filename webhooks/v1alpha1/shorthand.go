package v1alpha1

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"

	"k8s.io/apimachinery/pkg/util/validation/field"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/pod/podlayout"
)

// object is a JSON object. Reading a nil one is safe.
type object = map[string]any

// expandShorthand rewrites the forms that manifests may use but the Go types cannot hold. They must never be stored:
// released instance managers could not decode the Cluster. The schema refuses them if this webhook is skipped.
// stored is nil for a new Cluster.
func expandShorthand(raw []byte, stored *api.Cluster) ([]byte, field.ErrorList) {
	var cluster object
	decoder := json.NewDecoder(bytes.NewReader(raw))
	decoder.UseNumber()
	if err := decoder.Decode(&cluster); err != nil {
		return nil, field.ErrorList{field.InternalError(spec, err)}
	}
	if errs := quoteParameters(child(cluster, "spec", "mysql", "parameters")); len(errs) > 0 {
		return nil, errs
	}
	moveAliases(child(cluster, "metadata", "annotations"))
	certificates := child(cluster, "spec", "certificates")
	for _, key := range []string{"serverCASecret", "serverTLSSecret", "clientCASecret", "replicationTLSSecret"} {
		switch name, isString := certificates[key].(string); {
		case name != "":
			certificates[key] = object{"name": name}
		case isString: // what a template renders for an unset value
			delete(certificates, key)
		}
	}
	was := &cmp.Or(stored, &api.Cluster{}).Spec
	sizeFromTemplate(child(cluster, "spec", "storage"), &was.Storage)
	sizeFromTemplate(child(cluster, "spec", "binlogStorage"), was.BinlogStorage)
	expanded, err := json.Marshal(cluster)
	if err != nil {
		return nil, field.ErrorList{field.InternalError(spec, err)}
	}
	return expanded, nil
}

// sizeFromTemplate fills an omitted size from pvcTemplate. The stored size stays unless the template's has changed, so
// that an omission shrinks no volume. stored may be nil.
func sizeFromTemplate(volume object, stored *api.StorageConfiguration) {
	size := child(volume, "pvcTemplate", "resources", "requests")["storage"]
	if size == nil || volume["size"] != nil {
		return
	}
	volume["size"] = size
	if stored == nil || stored.PVCTemplate == nil {
		return
	}
	was := stored.PVCTemplate.Resources.Requests.Storage()
	if now, err := podlayout.ParseQuantity(fmt.Sprint(size)); err == nil && was.Equal(now) && stored.Size.Cmp(now) > 0 {
		volume["size"] = stored.Size.String()
	}
}

// quoteParameters turns numbers and booleans into strings. YAML reads an unquoted ON or OFF as a boolean.
func quoteParameters(parameters object) field.ErrorList {
	var errs field.ErrorList
	for _, key := range slices.Sorted(maps.Keys(parameters)) {
		path := spec.Child("mysql", "parameters").Key(key)
		switch value := parameters[key].(type) {
		case string, nil:
		case bool:
			parameters[key] = map[bool]string{true: "ON", false: "OFF"}[value]
		case json.Number:
			text, exact := decimal(value)
			if !exact {
				errs = append(errs, field.Invalid(path, value, "a number this large loses digits unless it is quoted: put it in quotes"))
			}
			parameters[key] = text
		default:
			errs = append(errs, field.Invalid(path, value, "must be a single value: put it in quotes, with commas between the items of a list"))
		}
	}
	return errs
}

// decimal writes a number without an exponent, which mysqld would misread. Clients and the API server keep anything
// but an int64 as a float64.
func decimal(n json.Number) (text string, exact bool) {
	if i, err := n.Int64(); err == nil {
		return strconv.FormatInt(i, 10), true
	}
	f, err := n.Float64()
	return strconv.FormatFloat(f, 'f', -1, 64), err == nil && math.Abs(f) < 1<<53
}

// child returns the object at a path, or nil.
func child(o object, path ...string) object {
	for _, key := range path {
		o, _ = o[key].(object)
	}
	return o
}
