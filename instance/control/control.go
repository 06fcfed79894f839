package control

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/dump/unlogged"
	"cnmsql.co/operator/instance/server/warmup"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/rehearsal"
	"cnmsql.co/operator/internal/tablecompare"
	"cnmsql.co/operator/internal/tablecompare/instances"
)

const (
	writeTimeout   = 5 * time.Second
	maxRequestBody = 64 << 10 // bytes
)

// Reporter supplies the instance's reports.
type Reporter interface {
	// Fresh reads the server's facts for this request.
	Fresh(ctx context.Context) protocol.Report
	// Subscribe returns a stream of reports as JSON lines, starting with the current one, and a function that ends it.
	Subscribe() (<-chan []byte, func())
}

// Preflight supplies Report.Preflight.
type Preflight interface {
	Read(ctx context.Context) *protocol.Preflight
}

// Settings changes what the operator may change in a running server.
type Settings interface {
	SetSemiSync(ctx context.Context, want protocol.SemiSyncSettings) error
}

// Voter answers requests to confirm the primary lease, and takes the grants of replicas.
type Voter interface {
	Vouch(q protocol.VouchQuestion) protocol.VouchAnswer
	// Ping takes the token that an instance returns, or 0, and issues the next.
	Ping(instance string, returned time.Duration) (token time.Duration)
}

// Control is the control API.
type Control struct {
	// Cluster is the name of the Cluster whose instances may read.
	Cluster  string
	Reporter Reporter
	// Preflight may be nil; reports then have none.
	Preflight Preflight
	// Schemas may be nil. It is refreshed along with Preflight.
	Schemas interface{ Refresh(ctx context.Context) }
	// Settings and Voter may be nil; protocol.PathSemiSync, protocol.PathVouch and protocol.PathGrant are then not served.
	Settings Settings
	Voter    Voter
	// Binlogs may be nil; protocol.PathBinlog is then not served.
	Binlogs Binlogs
	// Errant may be nil; protocol.PathErrant is then not served.
	Errant Binlogs
	// Catalogs may be nil; unlogged.Path is then not served.
	Catalogs catalogs
	// BufferPool may be nil; warmup.Path is then not served.
	BufferPool bufferPool
	// Fingerprints may be nil; protocol.PathFingerprints is then not served.
	Fingerprints Binlogs
	// Copies may be nil; protocol.PathCopy is then not served.
	Copies Copies
	// CopyPasswords checks the callers of protocol.PathCopy that have the replication certificate; nil for no check.
	CopyPasswords CopyPasswords
	// Queries may be nil; protocol.PathQueries is then not served.
	Queries Queries
	// Passwords may be nil; protocol.PathPasswords is then not served.
	Passwords Passwords
	// SourceAccess may be nil; protocol.PathSource is then not served.
	SourceAccess SourceAccess
	// Verifier may be nil; tablecompare.Path is then not served.
	Verifier Verifier
	// Participant may be nil; instances.Path is then not served.
	Participant participant
	// Definitions may be nil; rehearsal.Path is then not served.
	Definitions Definitions
	// Pauser may be nil; protocol.PathPause is then not served.
	Pauser Pauser
	// Executables may be nil; protocol.PathExecutable is then not served.
	Executables Executables
	// Accounts may be nil; protocol.PathAccounts is then not served.
	Accounts *Accounts
	// Refused is the error by which Settings reports that it rejects a request, as opposed to failing to apply it.
	Refused error
	// Done ends the streams.
	Done <-chan struct{}
}

// Handler serves the paths of package protocol. TLS has verified the client's certificate; the handler authorizes its
// subject.
func (c *Control) Handler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET "+protocol.PathStatus, c.reader(c.status))
	if c.Settings != nil {
		mux.HandleFunc("PUT "+protocol.PathSemiSync, c.operator(c.semiSync))
	}
	if c.Voter != nil {
		mux.HandleFunc("POST "+protocol.PathVouch, c.vouch)
		mux.HandleFunc("PUT "+protocol.PathGrant, c.reader(c.grant))
	}
	if c.Binlogs != nil {
		mux.HandleFunc("POST "+protocol.PathBinlog, func(w http.ResponseWriter, r *http.Request) { c.export(c.Binlogs, w, r) })
	}
	if c.Errant != nil {
		mux.HandleFunc("POST "+protocol.PathErrant, func(w http.ResponseWriter, r *http.Request) { c.export(c.Errant, w, r) })
	}
	if c.Catalogs != nil {
		mux.HandleFunc("POST "+unlogged.Path, c.reader(c.catalog))
	}
	if c.BufferPool != nil {
		mux.HandleFunc("GET "+warmup.Path, c.reader(c.hotIndexes))
	}
	if c.Fingerprints != nil {
		mux.HandleFunc("POST "+protocol.PathFingerprints, func(w http.ResponseWriter, r *http.Request) { c.export(c.Fingerprints, w, r) })
	}
	if c.Passwords != nil {
		mux.HandleFunc("PUT "+protocol.PathPasswords, c.operator(c.passwords))
	}
	if c.SourceAccess != nil {
		mux.HandleFunc("PUT "+protocol.PathSource, c.operator(c.sourceAccess))
	}
	if c.Verifier != nil {
		mux.HandleFunc("POST "+tablecompare.Path, c.operator(c.verify))
	}
	if c.Participant != nil {
		mux.HandleFunc("POST "+instances.Path, c.operator(c.inventory))
		mux.HandleFunc("PUT "+instances.Path, c.operator(c.inventoryCommand))
	}
	if c.Definitions != nil {
		mux.HandleFunc("GET "+rehearsal.Path, c.operator(c.definitions))
	}
	if c.Pauser != nil {
		mux.HandleFunc("PUT "+protocol.PathPause, c.operator(c.pause))
	}
	if c.Queries != nil {
		mux.HandleFunc("PUT "+protocol.PathQueries, c.operator(c.queries))
	}
	if c.Copies != nil {
		mux.HandleFunc("GET "+protocol.PathCopy, c.copy)
	}
	if c.Executables != nil {
		mux.HandleFunc("PUT "+protocol.PathExecutable, c.operator(c.executable))
	}
	if c.Accounts != nil {
		mux.HandleFunc("PUT "+protocol.PathAccounts, c.operator(c.Accounts.put))
	}
	mux.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) {
		problem(w, http.StatusNotFound, "unknown path or method")
	})
	return mux
}

// subject returns the common name of the client's verified certificate.
func subject(r *http.Request) string {
	if r.TLS == nil || len(r.TLS.VerifiedChains) == 0 {
		return ""
	}
	return r.TLS.VerifiedChains[0][0].Subject.CommonName
}

func (c *Control) operator(next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if subject(r) != api.SubjectControl {
			problem(w, http.StatusForbidden, "only the operator may call this endpoint")
			return
		}
		next(w, r)
	}
}

func (c *Control) reader(next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		name := subject(r)
		if _, instance := api.InstanceOrdinal(c.Cluster, name); name != api.SubjectControl && !instance {
			problem(w, http.StatusForbidden, "only the operator and the instances of this Cluster may read the status")
			return
		}
		next(w, r)
	}
}

func (c *Control) status(w http.ResponseWriter, r *http.Request) {
	if r.URL.Query().Get("watch") == "true" {
		c.watch(w, r)
		return
	}
	var preflight *protocol.Preflight
	if c.Preflight != nil && subject(r) == api.SubjectControl {
		var refresh sync.WaitGroup
		if c.Schemas != nil {
			refresh.Go(func() { c.Schemas.Refresh(r.Context()) })
		}
		preflight = c.Preflight.Read(r.Context())
		refresh.Wait()
	}
	report := c.Reporter.Fresh(r.Context())
	report.Preflight = preflight
	answer(w, http.StatusOK, report)
}

// watch streams until the client disconnects, the server stops, or a write times out.
func (c *Control) watch(w http.ResponseWriter, r *http.Request) {
	lines, end := c.Reporter.Subscribe()
	defer end()
	w.Header().Set("Content-Type", "application/jsonl")
	out := http.NewResponseController(w)
	for {
		select {
		case <-r.Context().Done():
			return
		case <-c.Done:
			return
		case line := <-lines:
			if out.SetWriteDeadline(time.Now().Add(writeTimeout)) != nil {
				return
			}
			if _, err := w.Write(line); err != nil {
				return
			}
			if out.Flush() != nil {
				return
			}
		}
	}
}

// vouch answers a lease confirmation request. An instance may only ask for itself.
func (c *Control) vouch(w http.ResponseWriter, r *http.Request) {
	var q protocol.VouchQuestion
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxRequestBody)).Decode(&q); err != nil {
		problem(w, http.StatusBadRequest, "reading the request: "+err.Error())
		return
	}
	name := subject(r)
	if _, instance := api.InstanceOrdinal(c.Cluster, name); !instance || name != q.Instance || !strings.HasPrefix(q.Holder, name+"/") {
		problem(w, http.StatusForbidden, "an instance may request a lease confirmation only for itself")
		return
	}
	answer(w, http.StatusOK, c.Voter.Vouch(q))
}

// grant answers a replica's ping. The certificate names the grantor.
func (c *Control) grant(w http.ResponseWriter, r *http.Request) {
	returned, _ := strconv.ParseInt(r.Header.Get(protocol.HeaderGrant), 10, 64) // a ping without a token grants nothing
	w.Header().Set(protocol.HeaderGrant, strconv.FormatInt(int64(c.Voter.Ping(subject(r), time.Duration(returned))), 10))
	w.WriteHeader(http.StatusNoContent)
}

func (c *Control) semiSync(w http.ResponseWriter, r *http.Request) {
	var want protocol.SemiSyncSettings
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxRequestBody)).Decode(&want); err != nil {
		problem(w, http.StatusBadRequest, "reading the settings: "+err.Error())
		return
	}
	err := c.Settings.SetSemiSync(r.Context(), want)
	switch {
	case err == nil:
		answer(w, http.StatusOK, want)
	case errors.Is(err, c.Refused):
		problem(w, http.StatusConflict, err.Error())
	default:
		problem(w, http.StatusInternalServerError, err.Error())
	}
}

func problem(w http.ResponseWriter, code int, text string) {
	answer(w, code, protocol.Problem{Error: text})
}

func answer(w http.ResponseWriter, code int, body any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(code)
	// An error means that the client has disconnected.
	_ = json.NewEncoder(w).Encode(body)
}
