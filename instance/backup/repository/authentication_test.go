package repository_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"filippo.io/age"
	. "github.com/onsi/gomega"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/instance/testing/storetest"
	"cnmsql.co/operator/internal/protocol"
)

const genuine = "b1<1><2><3>"

var toLatest = protocol.Recovery{Cluster: "c1", Target: latest}

func newIdentity(t *testing.T) string {
	t.Helper()
	identity, err := age.GenerateX25519Identity()
	must(t, err)
	return identity.String()
}

// use continues the archive with a key file of these lines.
func (f *fixture) use(lines ...string) {
	codec, err := store.NewCodec(strings.Join(lines, "\n"))
	must(f.t, err)
	f.Repository, f.codec = repository.New(f.memory, codec, format.Info{ID: "first", Cluster: "c1"}), codec
}

func archiveWith(t *testing.T, id, identity string) *fixture {
	t.Helper()
	f := &fixture{t: t, memory: storetest.NewMemory(), now: time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)}
	f.memory.SetClock(func() time.Time { return f.now })
	f.use(identity)
	f.begin(f.codec, format.Info{ID: id, Cluster: "c1"})
	f.backup("b1")
	f.commit(3, time.Second)
	f.flush()
	f.now = f.now.Add(time.Minute)
	return f
}

// edit changes an object's envelope and document, and corrects the checksum, as a store's writer can.
func edit(t *testing.T, object []byte, change func(envelope, document map[string]json.RawMessage)) []byte {
	t.Helper()
	line, body, _ := bytes.Cut(object, []byte("\n"))
	var envelope, document map[string]json.RawMessage
	if json.Unmarshal(line, &envelope) != nil {
		return object // a part
	}
	must(t, json.Unmarshal(envelope["document"], &document))
	change(envelope, document)
	raw, err := json.Marshal(document)
	must(t, err)
	envelope["document"], envelope["sha256"] = raw, fmt.Appendf(nil, `"%x"`, sha256.Sum256(raw))
	line, err = json.Marshal(envelope)
	must(t, err)
	return append(append(line, '\n'), body...)
}

func strip(envelope, _ map[string]json.RawMessage) { delete(envelope, "authentication") }

func (f *fixture) warning() string {
	_, plan, err := repository.ResolveIn(f.t.Context(), f.memory, f.codec, toLatest, format.Server{})
	must(f.t, err)
	return plan.Unauthenticated
}

func TestAStoresWriterCannotChangeWhatIsRecovered(t *testing.T) {
	identity := newIdentity(t)
	own, plain, sibling := archiveWith(t, "first", identity), archiveWith(t, "first", ""), archiveWith(t, "second", identity)
	forgeries := map[string]func(key string) []byte{
		"changed": func(key string) []byte {
			return edit(t, own.memory.Bytes(key), func(_, d map[string]json.RawMessage) { d["name"] = []byte(`"other"`) })
		},
		"stripped": func(key string) []byte { return edit(t, own.memory.Bytes(key), strip) },
		"plain":    plain.memory.Bytes,
		"swapped":  func(key string) []byte { return sibling.memory.Bytes(strings.Replace(key, "first", "second", 1)) },
		"plain under an unknown key": func(key string) []byte {
			return edit(t, plain.memory.Bytes(key), func(e, d map[string]json.RawMessage) {
				e["authentication"], d["recipient"] = []byte(`{"required":true,"macs":{"age1other":"AAAA"}}`), []byte(`"age1other"`)
			})
		},
	}
	for name, forge := range forgeries {
		for _, prefix := range []string{format.BasePrefix, format.ChunkKey(own.current.Writer, 2), format.IndexPrefix} {
			t.Run(name+" "+prefix, func(t *testing.T) {
				g, f := NewWithT(t), archiveWith(t, "first", identity)
				f.expect(toLatest, genuine)
				g.Expect(f.warning()).To(BeEmpty())
				before := f.catalog()
				for _, key := range f.memory.Keys() {
					if strings.HasPrefix(key, "c1/first/"+prefix) {
						f.memory.Set(key, forge(key))
					}
				}
				found, err := f.Inspector().Inspect(t.Context(), before)
				must(t, err)
				_, unrecoverable := before.With(found.Findings).Latest()
				g.Expect(unrecoverable != nil || found.Incomplete).To(BeTrue(), "the check neither reports nor repairs it")
				for range 2 { // with archive.json, and without it
					_, err = f.recovered(toLatest)
					g.Expect(protocol.CauseOf(err)).To(BeElementOf(protocol.CauseObjectDamaged, protocol.CauseWrongEncryptionKey))
					must(t, f.memory.Delete(t.Context(), "c1/first/"+format.InfoKey))
				}
			})
		}
	}
}

func TestRemovedAuthenticationIsNeverSilent(t *testing.T) {
	identity := newIdentity(t)
	g, f := NewWithT(t), archiveWith(t, "first", identity)
	archiver := f.Repository
	for _, key := range f.memory.Keys() {
		f.memory.Set(key, edit(t, f.memory.Bytes(key), strip))
	}
	f.expect(toLatest, genuine)
	g.Expect(f.warning()).NotTo(BeEmpty())

	refused := func() {
		t.Helper()
		_, err := f.recovered(toLatest)
		g.Expect(protocol.CauseOf(err)).To(Equal(protocol.CauseObjectDamaged))
	}
	f.use(identity, "# cnmsql-authentication: required")
	refused()
	f.use("\ufeff"+identity, "# CNMSQL-Authentication = Required")
	refused()
	must(t, archiver.Init(t.Context()))
	f.use(identity)
	refused()
	f.use(identity, "# cnmsql-authentication: optional")
	f.expect(toLatest, genuine)
	g.Expect(f.warning()).NotTo(BeEmpty())

	_, err := store.NewCodec(identity + "\n# cnmsql-authentication: yes")
	g.Expect(protocol.CauseOf(err)).To(Equal(protocol.CauseStoreMisconfigured))
}

func TestASwappedArchiveJSONIsIgnoredWithAWarning(t *testing.T) {
	identity := newIdentity(t)
	f := archiveWith(t, "first", identity)
	f.memory.Set("c1/first/"+format.InfoKey, archiveWith(t, "second", identity).memory.Bytes("c1/second/"+format.InfoKey))
	f.expect(toLatest, genuine)
	NewWithT(t).Expect(f.warning()).To(ContainSubstring(format.InfoKey))
}

func TestStrippingSomeDocumentsLiftsNothing(t *testing.T) {
	identity := newIdentity(t)
	g, f := NewWithT(t), archiveWith(t, "first", identity)
	f.backup("b2")
	for _, key := range []string{"c1/first/" + format.InfoKey, "c1/first/" + format.ManifestKey("b2")} {
		f.memory.Set(key, edit(t, f.memory.Bytes(key), strip))
	}
	f.expect(toLatest, genuine)
	g.Expect(f.warning()).To(ContainSubstring(format.ManifestKey("b2")))
	f.use(identity)
	must(t, f.Init(t.Context()))
	g.Expect(string(f.memory.Bytes("c1/first/" + format.InfoKey))).To(ContainSubstring(`"required":true`))
}

func TestTheCheckFindsUnauthenticatedChunksInAnAuthenticatedIndex(t *testing.T) {
	identity := newIdentity(t)
	plain := archiveWith(t, "first", identity)
	plain.use()
	plain.commit(2, time.Second)
	plain.use(identity)

	old := archiveWith(t, "first", "")
	old.use(identity)
	old.backup("b2")
	old.takeOver()
	old.commit(2, time.Second)
	for n := range int64(2) {
		key := "c1/first/" + format.ChunkKey(old.current.Writer, n+1)
		old.memory.Set(key, edit(t, old.memory.Bytes(key), strip))
	}
	old.takeOver()
	old.use(identity, store.AuthenticationRequired.Comment())

	for _, f := range []*fixture{plain, old} {
		f.commit(1, time.Second)
		f.flush()
		found, err := f.Inspector().Inspect(t.Context(), f.catalog())
		must(t, err)
		_, err = f.catalog().With(found.Findings).Latest()
		NewWithT(t).Expect(protocol.CauseOf(err)).To(Equal(protocol.CauseObjectDamaged))
		f.backup("b3")
		f.expect(toLatest, "b3")
	}
}

func TestAnArchiveOutlastsChangesOfItsKey(t *testing.T) {
	a, b := newIdentity(t), newIdentity(t)
	for name, c := range map[string]struct {
		first, then, reader string
		authenticated       bool
	}{
		"rotated":  {a, b + "\n" + a, b + "\n" + a, true},
		"replaced": {a, b, b + "\n" + a, true},
		"added":    {"", a, a, false},
		"removed":  {a, "", a + "\n# cnmsql-authentication: optional", false},
	} {
		t.Run(name, func(t *testing.T) {
			f := archiveWith(t, "first", c.first)
			f.use(c.then)
			f.begin(f.codec, format.Info{ID: "first", Cluster: "c1"})
			f.commit(1, time.Second)
			f.use(c.reader)
			f.expect(toLatest, genuine+"<4>")
			NewWithT(t).Expect(f.warning() == "").To(Equal(c.authenticated))
			f.backup("b2")
			f.use(strings.TrimSuffix(c.reader, "\n"+a))
			f.expect(toLatest, "b2")
		})
	}
}

func TestAPlantedDescendantIsNotChosen(t *testing.T) {
	identity := newIdentity(t)
	f := archiveWith(t, "first", identity)
	f.use()
	f.begin(f.codec, format.Info{ID: "planted", Cluster: "c1", Parent: "first"})
	f.backup("other")
	f.use(identity)
	_, err := f.recovered(toLatest)
	NewWithT(t).Expect(protocol.CauseOf(err)).To(Equal(protocol.CauseAmbiguousArchive))
}

func FuzzNoDocumentChangesARecovery(f *testing.F) {
	f.Add(uint8(2), []byte(`{"format":1,"id":"b1","method":"clone","recipient":"age1other"}`), true)
	f.Add(uint8(6), []byte(`{"format":1,"writer":{"term":1,"generation":1},"next":2}`), false)
	f.Fuzz(func(t *testing.T, n uint8, document []byte, otherKey bool) {
		a := archiveWith(t, "first", newIdentity(t))
		keys, macs := a.memory.Keys(), map[bool]string{true: `"age1other":"AAAA"`}
		a.memory.Set(keys[int(n)%len(keys)], fmt.Appendf(nil, `{"format":1,"sha256":"%x","authentication":{"macs":{%s}},"document":%s}`+"\n",
			sha256.Sum256(document), macs[otherKey], document))
		if got, err := a.recovered(toLatest); err == nil && got != genuine && a.warning() == "" {
			t.Errorf("recovered %q without a warning", got)
		}
	})
}
