package pki_test

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol/pki"
	"cnmsql.co/operator/internal/protocol/pki/pkitest"
	"cnmsql.co/operator/internal/testing/savedtest"
)

func read(t *testing.T, path string) []byte {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func TestEncodeIgnoresOrder(t *testing.T) {
	var all []*x509.Certificate
	for range 3 {
		list, err := pki.Parse(read(t, mysqltest.NewPKI(t).CA))
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, list...)
	}
	text := pki.Encode(all)
	slices.Reverse(all)
	if again := pki.Encode(append(all, all...)); !bytes.Equal(text, again) {
		t.Errorf("%s\nis not\n%s", again, text)
	}
	back, err := pki.Parse(text)
	if err != nil || len(back) != 3 {
		t.Errorf("%d certificates came back: %v", len(back), err)
	}
	if pki.Fingerprint(text) == pki.Fingerprint(pki.Encode(all[:2])) || pki.Fingerprint(nil) != "" {
		t.Error("different texts have the same fingerprint")
	}
}

func TestTextWithoutCertificateIsAnError(t *testing.T) {
	p := mysqltest.NewPKI(t)
	pair := p.Issue(t, "c1-1")
	for name, text := range map[string][]byte{
		"nothing":   nil,
		"words":     []byte("-----BEGIN"),
		"a key":     read(t, pair.Key),
		"torn":      bytes.Replace(read(t, pair.Cert), []byte("M"), []byte("A"), 3),
		"half torn": append(read(t, p.CA), bytes.Replace(read(t, pair.Cert), []byte("M"), []byte("A"), 3)...),
	} {
		if list, err := pki.Parse(text); err == nil {
			t.Errorf("%s: %d certificates", name, len(list))
		}
	}
	if list, err := pki.Parse(append(read(t, pair.Key), read(t, pair.Cert)...)); err != nil || len(list) != 1 {
		t.Errorf("a certificate behind its key: %d, %v", len(list), err)
	}
}

func TestAnIdentityNamesTheKeyThatIsWrong(t *testing.T) {
	p := mysqltest.NewPKI(t)
	one, other := p.Issue(t, "c1-1"), p.Issue(t, "c1-2")
	good := pki.Identity{CA: read(t, p.CA), Certificate: read(t, one.Cert), Key: read(t, one.Key)}
	if config, err := good.Client(); err != nil || len(config.Certificates) != 1 {
		t.Fatal(err)
	}
	mixed, untrusting := good, good
	mixed.Key, untrusting.CA = read(t, other.Key), nil
	for want, i := range map[string]pki.Identity{"tls.key": mixed, "ca.crt": untrusting} {
		if _, err := i.Client(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v does not name %s", err, want)
		}
		if i.Equal(good) {
			t.Error("counts as equal")
		}
	}
}

func TestNewCertificateIsValidDespiteClockSkew(t *testing.T) {
	authority := pkitest.New(t, "authority")
	leaf := pkitest.Leaf{CommonName: "c1-1", IPs: []net.IP{net.IPv4(127, 0, 0, 1)}, NotBefore: time.Now().Add(50 * time.Minute)}
	server, err := authority.Issue(t, leaf).Client()
	if err != nil {
		t.Fatal(err)
	}
	s := httptest.NewUnstartedServer(http.NotFoundHandler())
	s.TLS = &tls.Config{Certificates: server.Certificates, ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: server.RootCAs, Time: pki.Now}
	s.StartTLS()
	defer s.Close()
	client, err := authority.Issue(t, leaf).Client()
	if err != nil {
		t.Fatal(err)
	}
	response, err := (&http.Client{Transport: &http.Transport{TLSClientConfig: client}}).Get(s.URL)
	if err != nil {
		t.Fatal(err)
	}
	_ = response.Body.Close()
}

func TestABundleIsReadHoweverItWasSaved(t *testing.T) {
	a, b := string(pkitest.New(t, "a").Certificate), string(pkitest.New(t, "b").Certificate)
	forms := savedtest.Forms(a + b)
	forms["two files with a mark, joined"] = "\ufeff" + a + "\ufeff" + b
	for form, saved := range forms {
		if list, err := pki.Parse([]byte(saved)); len(list) != 2 {
			t.Errorf("%s: got %d certificates and the error %v, want 2", form, len(list), err)
		}
	}
}
