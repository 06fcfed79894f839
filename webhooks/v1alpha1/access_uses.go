package v1alpha1

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"

	api "cnmsql.co/operator/api/v1alpha1"
)

// right is a permission in the object's namespace. Without a name, it covers all objects of the resource.
type right struct{ verb, group, resource, name string }

func (r right) String() string {
	if r.name == "" {
		return r.verb + " " + r.resource
	}
	return fmt.Sprintf("%s %s %.253q", r.verb, r.resource, r.name)
}

// runPods includes the use of every ServiceAccount of the namespace, and so of its cloud identities.
var runPods = right{verb: "create", resource: "pods"}

func read(resource, name string) right { return right{verb: "get", resource: resource, name: name} }

// grant is a right for one purpose. A reference that is redirected has another purpose, and is checked again.
type grant struct {
	right
	purpose string
}

// use is a field that needs a right.
type use struct {
	grant
	path *field.Path
	// warnOnly admits an author who lacks the right.
	warnOnly bool
}

type uses []use

var specPath = field.NewPath("spec")

func needs(path *field.Path, r right, purpose ...string) uses {
	return uses{{grant: grant{r, fmt.Sprintf("%q", purpose)}, path: path}}
}

func (all uses) without(known uses) uses {
	granted := map[grant]bool{}
	for _, u := range known {
		granted[u.grant] = true
	}
	return slices.DeleteFunc(all, func(u use) bool { return granted[u.grant] })
}

// secretKey includes the field's name in the purpose: a store receives accessKeyId, but never secretAccessKey.
func secretKey(parent *field.Path, name string, s *api.SecretKeySelector, destination string) uses {
	if s == nil {
		return nil
	}
	return needs(parent.Child(name), read("secrets", s.Name), name, s.Key, destination)
}

func namedBackup(path *field.Path, b *corev1.LocalObjectReference) uses {
	if b == nil {
		return nil
	}
	return needs(path, right{"get", api.GroupVersion.Group, "backups", b.Name})
}

func objectStore(path *field.Path, s *api.ObjectStore) uses {
	if s == nil {
		return nil
	}
	tls, c, at := cmp.Or(s.TLS, &api.ObjectStoreTLS{}), s.Credentials, path.Child("credentials")
	// The trusted CAs decide who can answer at the endpoint.
	to := fmt.Sprintf("%q %q %q %q %q %q %t", cmp.Or(s.Provider, api.ProviderS3), strings.TrimSuffix(s.Endpoint, "/"),
		cmp.Or(s.Region, api.DefaultRegion), s.StorageAccount, s.Bucket, orNone(tls.CABundleSecret), tls.InsecureSkipVerify)
	all := slices.Concat(
		secretKey(at, "accessKeyId", c.AccessKeyID, to),
		secretKey(at, "secretAccessKey", c.SecretAccessKey, to),
		secretKey(at, "sessionToken", c.SessionToken, to),
		secretKey(at, "serviceAccountKey", c.ServiceAccountKey, to),
		secretKey(at, "storageKey", c.StorageKey, to),
		secretKey(at, "sasToken", c.SASToken, to),
		secretKey(path.Child("tls"), "caBundleSecret", tls.CABundleSecret, to),
		secretKey(path, "encryptionKey", s.EncryptionKey, to),
	)
	if c.InheritFromIAMRole {
		all = append(all, needs(at.Child("inheritFromIAMRole"), runPods, to)...)
	}
	if c.WorkloadIdentity {
		all = append(all, needs(at.Child("workloadIdentity"), runPods, to)...)
	}
	return all
}

func orNone(s *api.SecretKeySelector) api.SecretKeySelector {
	return *cmp.Or(s, &api.SecretKeySelector{})
}

// injectors begin the labels and annotations with which well-known add-ons give a Pod an identity, a Secret, a network
// or another container.
var injectors = []string{
	"iam.amazonaws.com/", "aadpodidbinding", "azure.workload.identity/", "vault.hashicorp.com/", "vault.security.banzaicloud.io/",
	"sidecar.istio.io/userVolume", "sidecar.istio.io/proxyImage", "sidecar.istio.io/bootstrapOverride", "inject.istio.io/",
	"config.linkerd.io/proxy-image", "config.linkerd.io/init-image", "config.linkerd.io/debug-image", "k8s.v1.cni.cncf.io/",
}

func jobTemplate(path *field.Path, t *api.JobTemplate) uses {
	if t == nil {
		return nil
	}
	return slices.Concat(injected(path, "labels", t.Labels), injected(path, "annotations", t.Annotations))
}

func injected(parent *field.Path, name string, metadata map[string]string) (all uses) {
	for _, key := range slices.Sorted(maps.Keys(metadata)) {
		if slices.ContainsFunc(injectors, func(prefix string) bool { return strings.HasPrefix(key, prefix) }) {
			all = append(all, needs(parent.Child(name).Key(key), runPods, name, key, metadata[key])...)
		}
	}
	return all
}

func password(path *field.Path, s *api.SecretKeySelector, user, host string) uses {
	return secretKey(path, "passwordSecret", s, fmt.Sprintf("%q@%q", user, api.AccountHost(host)))
}

func database(d *api.Database) (all uses) {
	for i, u := range d.Spec.Users {
		all = append(all, password(specPath.Child("users").Index(i), u.PasswordSecret, u.Name, u.Host)...)
	}
	return all
}
