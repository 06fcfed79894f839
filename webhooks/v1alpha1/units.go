package v1alpha1

import (
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"

	api "cnmsql.co/operator/api/v1alpha1"
)

var unitRemedies = map[reflect.Type]string{
	reflect.TypeFor[resource.Quantity](): "write a size as 512Mi or 10Gi, without a space or B, and CPUs as 2 or 500m",
	reflect.TypeFor[metav1.Duration]():   "write a string with the unit ms, s, m or h, such as 30s, or 168h for a week",
}

// wrongUnits explains the sizes and durations of a Cluster that do not decode. The schema would refuse them next, with
// only a regular expression.
func wrongUnits(raw []byte) field.ErrorList {
	var c struct {
		Spec json.RawMessage `json:"spec"`
	}
	if json.Unmarshal(raw, &c) != nil {
		return nil
	}
	return wrongUnitsIn(spec, reflect.TypeFor[api.ClusterSpec](), c.Spec)
}

func wrongUnitsIn(path *field.Path, t reflect.Type, raw json.RawMessage) (errs field.ErrorList) {
	if raw == nil || json.Unmarshal(raw, reflect.New(t).Interface()) == nil {
		return nil
	}
	var items []json.RawMessage
	var fields map[string]json.RawMessage
	switch kind := t.Kind(); {
	case unitRemedies[t] != "":
		return field.ErrorList{field.Invalid(path, field.OmitValueType{}, unitRemedies[t])}
	case kind == reflect.Pointer:
		return wrongUnitsIn(path, t.Elem(), raw)
	case kind == reflect.Slice && json.Unmarshal(raw, &items) == nil:
		for n, item := range items {
			errs = append(errs, wrongUnitsIn(path.Index(n), t.Elem(), item)...)
		}
	case kind == reflect.Map && json.Unmarshal(raw, &fields) == nil:
		for _, key := range slices.Sorted(maps.Keys(fields)) {
			errs = append(errs, wrongUnitsIn(path.Child(key), t.Elem(), fields[key])...)
		}
	case kind == reflect.Struct && json.Unmarshal(raw, &fields) == nil:
		for _, f := range reflect.VisibleFields(t) {
			name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
			errs = append(errs, wrongUnitsIn(path.Child(name), f.Type, fields[name])...)
		}
	}
	return errs
}
