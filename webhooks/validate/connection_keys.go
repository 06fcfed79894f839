package validate

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation/field"
)

var connectionKeys = []string{"host", "port", "user", "sslMode"}

// ConnectionKeys returns the keys of connectionParameters that the Go type lacks, given a Cluster as JSON. The schema
// keeps them, because pruning a misspelled sslMode or port would silently change the connection. stored is the previous
// version, or nil; its keys do not block an update. No value is echoed, since it may be a password.
func ConnectionKeys(stored, cluster []byte) field.ErrorList {
	known := unknownConnectionKeys(stored)
	return slices.DeleteFunc(unknownConnectionKeys(cluster), func(e *field.Error) bool {
		return slices.ContainsFunc(known, func(k *field.Error) bool { return fault(k) == fault(e) })
	})
}

func unknownConnectionKeys(cluster []byte) field.ErrorList {
	var c struct {
		Spec struct {
			ExternalClusters []struct {
				ConnectionParameters map[string]json.RawMessage `json:"connectionParameters"`
			} `json:"externalClusters"`
		} `json:"spec"`
	}
	if json.Unmarshal(cluster, &c) != nil {
		return nil // decoding the Cluster reports it
	}
	var errs field.ErrorList
	for i, e := range c.Spec.ExternalClusters {
		for _, key := range slices.Sorted(maps.Keys(e.ConnectionParameters)) {
			if !slices.Contains(connectionKeys, key) {
				errs = append(errs, field.Forbidden(spec.Child("externalClusters").Index(i).Child("connectionParameters", key), "is unknown: "+keyRemedy(key)))
			}
		}
	}
	return errs
}

func keyRemedy(key string) string {
	plain := strings.NewReplacer("_", "", "-", "").Replace(key)
	same := func(name string) bool { return strings.EqualFold(name, plain) }
	if n := slices.IndexFunc(connectionKeys, same); n >= 0 {
		return "spell it " + connectionKeys[n]
	}
	secrets := []string{"password", "sslRootCert", "sslCert", "sslKey"}
	if n := slices.IndexFunc(secrets, same); n >= 0 {
		return "put the value in a Secret, and name its name and key in " + secrets[n] + ", next to connectionParameters"
	}
	return "remove it; the keys are " + strings.Join(connectionKeys, ", ")
}
