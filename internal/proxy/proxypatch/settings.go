package proxypatch

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/validation"

	api "cnmsql.co/operator/api/v1alpha1"
)

// httpPortOffset gives two sidecars with different MySQL ports different HTTP ports.
const httpPortOffset = 6000

// Source is where settings come from. It precedes their names.
type Source string

// A setting has the same name as a flag and as an annotation.
const (
	Flags       Source = "--"
	Annotations Source = api.LabelProxy + "-"
)

// Problem is why a sidecar would not work.
type Problem struct {
	// Setting is the flag, annotation or field to change.
	Setting string
	message string
}

func (p *Problem) Error() string { return p.message }

// Problemf returns a Problem whose message begins with the setting.
func Problemf[T ~string](setting T, format string, args ...any) error {
	return &Problem{Setting: string(setting), message: string(setting) + fmt.Sprintf(format, args...)}
}

// Complete defaults the HTTP port, checks the settings, and adds accounts in the form of ParseAccount.
func (s *Sidecar) Complete(from Source, accounts []string) error {
	s.HTTPPort = cmp.Or(s.HTTPPort, s.Port+httpPortOffset)
	unprivileged := func(port int32) bool { return port >= 1024 && port <= math.MaxUint16 }
	switch {
	case !unprivileged(s.Port):
		return Problemf(from+"port", " %d: expected 1024 to 65535", s.Port)
	case !unprivileged(s.HTTPPort) && s.HTTPPort == s.Port+httpPortOffset:
		return Problemf(from+"port", " %d: the port for probes would be %d; also set %shttp-port", s.Port, s.HTTPPort, from)
	case !unprivileged(s.HTTPPort) || s.HTTPPort == s.Port:
		return Problemf(from+"http-port", " %d: expected 1024 to 65535, other than %sport", s.HTTPPort, from)
	case len(validation.IsValidUserID(s.RunAsUser)) > 0:
		return Problemf(from+"run-as-user", " %d: expected a UID, such as 65532", s.RunAsUser)
	}
	for setting, names := range map[Source][]string{"client-cert": {s.ClientCertSecret}, "listen-cert": {s.ListenCertSecret}, "pull-secret": s.PullSecrets} {
		for _, name := range names {
			if name != "" && len(validation.IsDNS1123Subdomain(name)) > 0 {
				return Problemf(from+setting, " %q: expected the name of a Secret", name)
			}
		}
	}
	for _, text := range accounts {
		a, err := ParseAccount(text)
		if err != nil {
			return Problemf(from+"secret", " %q: %v", text, err)
		}
		s.Accounts = append(s.Accounts, a)
	}
	return nil
}

// Inherit takes the account and the pull Secrets from the Cluster, unless they are set. user and secret are the results
// of validate.ApplicationAccount.
func (s *Sidecar) Inherit(from Source, user, secret string) error {
	if s.PullSecrets == nil {
		for _, ref := range s.Cluster.Spec.ImagePullSecrets {
			s.PullSecrets = append(s.PullSecrets, ref.Name)
		}
	}
	s.PullSecrets = slices.DeleteFunc(s.PullSecrets, func(name string) bool { return name == "" })
	if len(s.Accounts) > 0 {
		return nil
	}
	if user == "" && secret == "" {
		return Problemf(from+"secret", ": the Cluster %s has no application Secret; name your account's", s.Cluster.Name)
	}
	s.Accounts = []Account{{User: user, Password: api.SecretKeySelector{Name: s.Cluster.AppSecretName(), Key: api.SecretKeyPassword}}}
	return nil
}

// Check reports a missing key, which would keep the Pod from starting.
func (m Mount) Check(from Source, secret *corev1.Secret) error {
	for _, item := range m.Items {
		if _, has := secret.Data[item.Key]; has {
			continue
		}
		remedy := "add it, or name another Secret"
		if item.Key == api.SecretKeyUsername || item.Key == api.SecretKeyPassword {
			remedy = fmt.Sprintf("name the account and its password's key with %ssecret USER=%s/KEY", from, m.Secret)
		}
		return &Problem{Setting: m.Setting(from), message: fmt.Sprintf("the Secret %s has no key %s: %s", m.Secret, item.Key, remedy)}
	}
	return nil
}

// Setting returns the setting that selects the Secret.
func (m Mount) Setting(from Source) string {
	name, _, _ := strings.Cut(strings.TrimPrefix(m.argument, "--"), "-dir=")
	if name == "trust" {
		return api.LabelProxy
	}
	return string(from) + name
}
