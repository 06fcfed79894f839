package store_test

import (
	"bytes"
	"crypto/rand"
	"fmt"
	mathrand "math/rand/v2"
	"strings"
	"testing"

	"filippo.io/age"

	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/internal/protocol"
)

func newKey(t testing.TB) string {
	id, err := age.GenerateX25519Identity()
	must(t, err)
	return id.String()
}

func codec(t testing.TB, identities string) *store.Codec {
	c, err := store.NewCodec(identities)
	must(t, err)
	return c
}

// rows compresses about as well as table data.
func rows(size int) []byte {
	var data []byte
	for r := mathrand.New(mathrand.NewPCG(1, 2)); len(data) < size; {
		data = fmt.Appendf(data, "order %d of customer %d is shipped\x00\x00", r.Uint32(), r.IntN(1000))
	}
	return data[:size]
}

func TestTheCodecReturnsWhatItWasGivenUpToTheLimit(t *testing.T) {
	for _, c := range []*store.Codec{codec(t, ""), codec(t, newKey(t))} {
		for _, size := range []int{0, 1, 255, 64 << 10, 128 << 10, 3<<20 + 1} {
			plain := rows(size)
			stored, err := c.Encode([]byte("stale"), plain)
			must(t, err)
			if got, err := c.Decode([]byte("stale"), stored, size); err != nil || !bytes.Equal(got, plain) {
				t.Errorf("%d bytes: %v", size, err)
			}
			if size > 0 {
				_, err = c.Decode(nil, stored, size-1)
				wantCause(t, err, protocol.CauseObjectDamaged)
			}
		}
	}
}

func TestTheFirstKeyEncryptsAndAllDecrypt(t *testing.T) {
	old, current := newKey(t), newKey(t)
	rotated := codec(t, "# created: today\r\n"+current+"\r\n\n"+old+"\n")
	for _, writer := range []string{"", old, current} {
		stored, err := codec(t, writer).Encode(nil, []byte("secret row"))
		must(t, err)
		if got, err := rotated.Decode(nil, stored, 99); err != nil || string(got) != "secret row" || bytes.Contains(stored, got) != (writer == "") {
			t.Errorf("%q, %v", got, err)
		}
	}
	stored, err := rotated.Encode(nil, []byte("row"))
	must(t, err)
	for reader, want := range map[string]protocol.Cause{current: "", old: protocol.CauseWrongEncryptionKey, "": protocol.CauseWrongEncryptionKey} {
		_, err := codec(t, reader).Decode(nil, stored, 99)
		wantCause(t, err, want)
	}
}

func TestADamagedObjectNeverDecodesToOtherData(t *testing.T) {
	plain := rows(600)
	for _, c := range []*store.Codec{codec(t, ""), codec(t, newKey(t))} {
		stored, err := c.Encode(nil, plain)
		must(t, err)
		for i := range stored {
			if _, err := c.Decode(nil, stored[:i], 1<<20); err == nil {
				t.Fatalf("the first %d of %d bytes decode", i, len(stored))
			}
			flipped := bytes.Clone(stored)
			flipped[i] ^= 4
			if got, err := c.Decode(nil, flipped, 1<<20); err == nil && !bytes.Equal(got, plain) {
				t.Fatalf("damage at byte %d gave other data", i)
			}
		}
	}
}

func TestABadKeyIsRefusedWithoutQuotingIt(t *testing.T) {
	for _, text := range []string{"hunter2", "# hunter2\n", newKey(t) + "\nAGE-SECRET-KEY-hunter2", " "} {
		if _, err := store.NewCodec(text); protocol.CauseOf(err) != protocol.CauseStoreMisconfigured || strings.Contains(err.Error(), "hunter2") {
			t.Error(err)
		}
	}
}

// The archiver has 64 MiB for a chunk, its encoding and everything else.
func BenchmarkEncodeAnIncompressibleChunk(b *testing.B) {
	plain, c := make([]byte, 16<<20), codec(b, newKey(b))
	rand.Read(plain)
	b.ReportAllocs()
	for b.Loop() {
		if _, err := c.Encode(nil, plain); err != nil {
			b.Fatal(err)
		}
	}
}

func BenchmarkCodec(b *testing.B) {
	plain, c := rows(32<<20), codec(b, newKey(b))
	stored, err := c.Encode(nil, plain)
	must(b, err)
	for name, run := range map[string]func([]byte) ([]byte, error){
		"encode": func(dst []byte) ([]byte, error) { return c.Encode(dst, plain) },
		"decode": func(dst []byte) ([]byte, error) { return c.Decode(dst, stored, len(plain)) },
	} {
		b.Run(name, func(b *testing.B) {
			b.SetBytes(int64(len(plain)))
			b.ReportAllocs()
			var dst []byte
			for b.Loop() {
				dst, err = run(dst)
				must(b, err)
			}
		})
	}
}
