package admissiontest

import (
	"fmt"
	"maps"

	"k8s.io/apimachinery/pkg/util/json"
	"sigs.k8s.io/yaml"
)

// The objects' namespace, and another one.
const (
	Namespace = "e2e-identity"
	Elsewhere = "e2e-identity-elsewhere"
)

// Write is a request to an API server.
type Write struct {
	// Name describes the write.
	Name string
	// By is the sender.
	By Identity
	// To is the object and Verb the operation; the default is Update.
	To   Target
	Verb Verb
	// Before and Change are merge patches in YAML. Before turns the Target's object into the stored one, and Change
	// turns that into the one that is sent.
	Before, Change []string
	// Refused is part of the policy's refusal message; empty for an accepted write.
	Refused string
	// Rule is part of the message with which the CRD's rules refuse the write, before the policies run.
	Rule string
	// Dropped is true if the API server discards the change before the policies run, so that the write has no effect.
	// That happens to metadata written through the status subresource.
	Dropped bool
}

// Verb is what a Write does.
type Verb string

// The verbs.
const (
	Update Verb = ""
	Delete Verb = "delete"
)

// Identity is a user as the API server sees it.
type Identity struct {
	// User is the name; empty stands for an administrator.
	User string
	// PodUID is the UID in a token that is bound to a Pod.
	PodUID string
}

// Account is a ServiceAccount, with a token that is not bound to a Pod.
func Account(namespace, name string) Identity {
	return Identity{User: "system:serviceaccount:" + namespace + ":" + name}
}

// Instance is the identity of an instance in the objects' namespace.
func Instance(name string) Identity { return Account(Namespace, name+"-instance") }

// Pod is the instance with the token of its Pod.
func Pod(name, uid string) Identity {
	i := Instance(name)
	i.PodUID = uid
	return i
}

// Identities that are not instances.
var (
	Operator      = Account("cnmsql-system", "cnmsql-operator")
	Administrator = Identity{}
)

// Stored is the object before the write.
func (w Write) Stored() map[string]any { return patched(object(w.To.Object), w.Before) }

// Sent applies the write's change to a stored object.
func (w Write) Sent(stored map[string]any) map[string]any { return patched(stored, w.Change) }

func patched(in map[string]any, patches []string) map[string]any {
	out := merged(in, nil)
	for _, p := range patches {
		out = merged(out, object(p))
	}
	return out
}

// merged applies a JSON merge patch (RFC 7396). The result shares no memory with the inputs.
func merged(into, patch map[string]any) map[string]any {
	out := maps.Clone(into)
	for key, value := range patch {
		inner, is := value.(map[string]any)
		switch {
		case value == nil:
			delete(out, key)
		case is:
			there, _ := out[key].(map[string]any)
			if there == nil {
				there = map[string]any{}
			}
			out[key] = merged(there, inner)
		default:
			out[key] = value
		}
	}
	return out
}

// object parses an object, keeping integers as integers, as an API server does.
func object(text string) map[string]any {
	raw, err := yaml.YAMLToJSON([]byte(text))
	if err != nil {
		panic(fmt.Errorf("%w in %s", err, text))
	}
	out := map[string]any{}
	if err := json.Unmarshal(raw, &out); err != nil {
		panic(fmt.Errorf("%w in %s", err, text))
	}
	return out
}
