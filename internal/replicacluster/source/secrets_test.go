package source_test

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol/pki/pkitest"
	"cnmsql.co/operator/internal/replicacluster/source"
	"cnmsql.co/operator/internal/testing/savedtest"
)

// withSecrets returns a replica cluster whose source has all its values in the Secret "old".
func withSecrets(t *testing.T) (*api.Cluster, map[string]*corev1.Secret) {
	t.Helper()
	id := pkitest.New(t, "ca").Issue(t, pkitest.Leaf{CommonName: "repl"})
	ref := func(key string) *api.SecretKeySelector { return &api.SecretKeySelector{Name: "old", Key: key} }
	c := &api.Cluster{Spec: api.ClusterSpec{
		Replica: &api.ReplicaConfiguration{Source: "old"},
		ExternalClusters: []api.ExternalCluster{{
			Name: "old", ConnectionParameters: &api.ConnectionParameters{Host: "db.example", User: "repl"},
			Password: ref("p"), SSLRootCert: ref("ca"), SSLCert: ref("crt"), SSLKey: ref("key"),
		}},
	}}
	return c, map[string]*corev1.Secret{"old": {Data: map[string][]byte{"p": []byte("hunter"), "ca": id.CA, "crt": id.Certificate, "key": id.Key}}}
}

func TestAnUnusableSecretValueIsNamedButNotQuoted(t *testing.T) {
	long := strings.Repeat("hunter", 6)
	for name, tc := range map[string]struct {
		flavor            api.Flavor
		key, value, field string
	}{
		"a trailing newline":        {"", "p", "hunter\n", "password"},
		"an empty password":         {"", "p", "", "password"},
		"a binary password":         {"", "p", "hunter\xff", "password"},
		"32 bytes":                  {"", "p", long[:32], ""},
		"33 bytes":                  {"", "p", long[:33], "password"},
		"33 bytes on MariaDB":       {api.FlavorMariaDB, "p", long[:33], ""},
		"108 bytes on MariaDB":      {api.FlavorMariaDB, "p", long + long + long, "password"},
		"a CA that is not PEM":      {"", "ca", "hunter", "sslRootCert"},
		"a certificate that is not": {"", "crt", "hunter", "sslCert"},
		"another certificate's key": {"", "key", string(pkitest.New(t, "other").Key), "sslKey"},
	} {
		c, secrets := withSecrets(t)
		c.Spec.Flavor, secrets["old"].Data[tc.key] = tc.flavor, []byte(tc.value)
		a, problems := source.Access(c, secrets)
		if tc.field == "" {
			if len(problems) > 0 || a.Password != tc.value {
				t.Errorf("%s: %v", name, problems)
			}
			continue
		}
		if len(problems) != 1 || a.Version != "" || problems[0].Reason != api.ReasonSourceSecretInvalid ||
			!strings.Contains(problems[0].Message, tc.field+" (key "+tc.key) || strings.Contains(problems[0].Message, "hunter") {
			t.Errorf("%s: version %q, %v", name, a.Version, problems)
		}
	}
	c, _ := withSecrets(t)
	if _, problems := source.Access(c, nil); len(problems) != 4 {
		t.Errorf("without the Secret: %v", problems)
	}
}

func TestTheAccessVersionFollowsTheSpecAndTheSecretsButNotTheirValues(t *testing.T) {
	c, secrets := withSecrets(t)
	last, _ := source.Access(c, secrets)
	e := &c.Spec.ExternalClusters[0]
	for _, step := range []struct {
		name    string
		change  func()
		changes bool
	}{
		{"only a value", func() { secrets["old"].Data["p"], secrets["old"].Data["q"] = []byte("other"), []byte("third") }, false},
		{"an updated Secret", func() { secrets["old"].ResourceVersion = "2" }, true},
		{"a recreated Secret", func() { secrets["old"].UID = "new" }, true},
		{"another key", func() { e.Password.Key = "q" }, true},
		{"another host", func() { e.ConnectionParameters.Host = "other.example" }, true},
	} {
		step.change()
		a, problems := source.Access(c, secrets)
		if len(problems) > 0 || (a.Version != last.Version) != step.changes {
			t.Errorf("%s: version %q after %q, %v", step.name, a.Version, last.Version, problems)
		}
		last = a
	}
}

func TestCertificatesAreReadHoweverTheyWereSaved(t *testing.T) {
	for form := range savedtest.Forms("") {
		c, secrets := withSecrets(t)
		want, _ := source.Access(c, secrets)
		for _, key := range []string{"ca", "crt", "key"} {
			secrets["old"].Data[key] = []byte(savedtest.Forms(string(secrets["old"].Data[key]))[form])
		}
		a, problems := source.Access(c, secrets)
		lines := func(texts ...string) string { return strings.Join(strings.Fields(strings.Join(texts, "")), " ") }
		if len(problems) > 0 || lines(a.CA, a.Cert, a.Key) != lines(want.CA, want.Cert, want.Key) {
			t.Errorf("%s: got the problems %v and the CA %q, want the clean files", form, problems, a.CA)
		}
	}
}

func TestAPasswordWithAByteOrderMarkIsRefusedUnlessItMayBeInUse(t *testing.T) {
	for _, tc := range []struct {
		form                 string
		established, refused bool
	}{{"a byte order mark", false, true}, {"a byte order mark", true, false}, {"UTF-16LE", true, true}} {
		c, secrets := withSecrets(t)
		if tc.established {
			c.Status.EstablishedAt = new(metav1.Now())
		}
		saved := savedtest.Forms("hunter")[tc.form]
		secrets["old"].Data["p"] = []byte(saved)
		a, problems := source.Access(c, secrets)
		if refused := len(problems) == 1 && strings.Contains(problems[0].Message, "byte order mark"); refused != tc.refused || !refused && a.Password != saved {
			t.Errorf("%+v: got the password %q and the problems %v", tc, a.Password, problems)
		}
	}
}
