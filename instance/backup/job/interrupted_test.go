package job_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"

	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
)

// interruptions is more than the attempts that fit into one wait of store.Retry.
const interruptions = 20

// unreliableBucket serves a directory as a read-only bucket, and breaks off the first download of each chunk.
type unreliableBucket struct {
	dir string

	mu     sync.Mutex
	broken map[string]bool
	// accepted is the only valid access key.
	accepted string
	// unreliable is set once the replay has begun. The first break also rotates the access key.
	unreliable bool
}

func (b *unreliableBucket) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	b.mu.Lock()
	defer b.mu.Unlock()
	key := strings.TrimPrefix(r.URL.Path, "/bucket/")
	data, err := os.ReadFile(filepath.Join(b.dir, key))
	switch {
	case !strings.Contains(r.Header.Get("Authorization"), "Credential="+b.accepted+"/"):
		http.Error(w, "<Error><Code>InvalidAccessKeyId</Code></Error>", http.StatusForbidden)
	case key == "":
		io.WriteString(w, "<ListBucketResult>")
		for o := range store.NewDirectory(b.dir).List(r.Context(), r.URL.Query().Get("prefix"), store.Depth(!r.URL.Query().Has("delimiter"))) {
			if strings.HasSuffix(o.Key, "/") {
				fmt.Fprintf(w, "<CommonPrefixes><Prefix>%s</Prefix></CommonPrefixes>", o.Key)
			} else {
				fmt.Fprintf(w, "<Contents><Key>%s</Key><Size>%d</Size></Contents>", o.Key, o.Size)
			}
		}
		io.WriteString(w, "</ListBucketResult>")
	case err != nil:
		http.Error(w, "<Error><Code>NoSuchKey</Code></Error>", http.StatusNotFound)
	case b.unreliable && strings.HasSuffix(key, ".chunk") && r.Header.Get("Range") == "" && !b.broken[key]:
		b.broken[key], b.accepted = true, "new"
		w.Header().Set("Content-Length", strconv.Itoa(len(data)))
		w.Write(data[:len(data)/2])
	default:
		w.Write(data)
	}
}

func TestAReplayOutlastsInterruptionsAndRotatedCredentials(t *testing.T) {
	mysqltest.Extended(t)
	s := newSource(t, protocol.Store{Directory: t.TempDir()}, nil)
	s.createShop(t)
	s.backup(t, "base")
	s.chunkSize = 4 << 10
	for i := range interruptions {
		s.session(t, insert(strconv.Itoa(i)))
		if i%5 == 0 { // The break falls inside a transaction that follows a whole one.
			s.session(t, insert("REPEAT('x', 5000)"))
		}
		s.archive(t)
	}
	want := s.point(t, "the end")

	bucket := &unreliableBucket{dir: s.destination.Store.Directory, broken: map[string]bool{}, accepted: "old"}
	server := httptest.NewServer(bucket)
	defer server.Close()
	with := func(id string) protocol.Store {
		return protocol.Store{S3: &protocol.S3{Endpoint: server.URL, Bucket: "bucket", PathStyle: true, AccessKeyID: id, SecretAccessKey: "secret"}}
	}
	g := newTarget(t, s.request(latest), nil)
	g.request.Store = with("old")
	replaying := sync.OnceFunc(func() {
		bucket.mu.Lock()
		defer bucket.mu.Unlock()
		g.request.Store, bucket.unreliable = with("new"), true
	})
	g.observe = func(p protocol.Provision) {
		if p.Step == protocol.StepReplaying {
			replaying()
		}
	}
	db, outcome := g.recover(t, 0) // A second attempt would wipe the data.
	requirePoint(t, db, outcome, want)
	if len(bucket.broken) < interruptions {
		t.Errorf("only %d downloads were interrupted", len(bucket.broken))
	}
}
