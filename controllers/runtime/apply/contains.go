package apply

import (
	"reflect"

	"k8s.io/apimachinery/pkg/api/resource"
)

// listKeys are the lists that others may add to, each with the field that identifies its elements. The operator owns
// all other lists completely.
var listKeys = map[string]string{"ports": "name", "ownerReferences": "uid"}

// exact are the maps that the operator owns completely. With an extra key, a selector would match nothing.
var exact = map[string]bool{"selector": true, "matchLabels": true}

// contains reports whether live has every value of want. Other fields, such as an allocated node port, are ignored
// except in exact maps. field is the key of the compared value.
func contains(field string, want, live any) bool {
	switch want := want.(type) {
	case map[string]any:
		live, ok := live.(map[string]any)
		return ok && (len(want) == len(live) || !exact[field]) && containsMap(field, want, live)
	case []any:
		live, ok := live.([]any)
		return ok && containsList(field, want, live)
	case string:
		live, ok := live.(string)
		return ok && (want == live || sameQuantity(field, want, live))
	default:
		return reflect.DeepEqual(want, live)
	}
}

func containsMap(field string, want, live map[string]any) bool {
	for key, value := range want {
		other, there := live[key]
		if !there {
			return false
		}
		name := key
		if field == "requests" || field == "limits" {
			name = field
		}
		if !contains(name, value, other) {
			return false
		}
	}
	return true
}

func containsList(field string, want, live []any) bool {
	key, shared := listKeys[field]
	if !shared {
		if len(want) != len(live) {
			return false
		}
		for i := range want {
			if !contains("", want[i], live[i]) {
				return false
			}
		}
		return true
	}
	for _, element := range want {
		if !containsKeyed(key, element, live) {
			return false
		}
	}
	return true
}

func containsKeyed(key string, element any, live []any) bool {
	want, ok := element.(map[string]any)
	if !ok {
		return false
	}
	for _, candidate := range live {
		if other, ok := candidate.(map[string]any); ok && other[key] == want[key] {
			return containsMap("", want, other)
		}
	}
	return false
}

// sameQuantity treats 1024Mi as 1Gi, because the API server stores the canonical form.
func sameQuantity(field, want, live string) bool {
	if field != "requests" && field != "limits" {
		return false
	}
	a, errA := resource.ParseQuantity(want)
	b, errB := resource.ParseQuantity(live)
	return errA == nil && errB == nil && a.Cmp(b) == 0
}
