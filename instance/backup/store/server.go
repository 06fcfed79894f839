package store

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"time"

	"github.com/go-logr/logr"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pki"
)

// The routes of the volume store. Any status but 200 has a protocol.Failure as its body.
const (
	// pathObject takes PUT, GET and DELETE with the parameters key, immutable, offset and length.
	pathObject = "/v1/object"
	// pathList takes GET with the parameters prefix and recursive, and returns one listLine per line.
	pathList = "/v1/list"
)

const (
	// maxObject is far above the largest part or chunk.
	maxObject = 1 << 30
	// requestTimeout frees the file and the connection of a client that has vanished.
	requestTimeout  = 15 * time.Minute
	shutdownTimeout = 10 * time.Second
)

// listLine is an object or, as the last line, why the listing is incomplete.
type listLine struct {
	Key      string            `json:"key,omitempty"`
	Size     int64             `json:"size,omitempty"`
	Modified time.Time         `json:"modified,omitzero"`
	Failure  *protocol.Failure `json:"failure,omitempty"`
}

// Serve serves a directory over mutual TLS until ctx ends. tlsDir has ca.crt, tls.crt and tls.key, which are read again
// for each connection. Only clients with the common name api.SubjectStore get access.
func Serve(ctx context.Context, dir, address, tlsDir string, readOnly bool, log logr.Logger) error {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", address)
	if err != nil {
		return fmt.Errorf("listening for store clients: %w", err)
	}
	return serve(ctx, listener, &handler{directory{dir}, readOnly, log}, tlsDir)
}

func serve(ctx context.Context, listener net.Listener, h *handler, tlsDir string) error {
	defer listener.Close()
	certificates := &serverCertificates{dir: tlsDir, log: h.log}
	if _, err := certificates.config(nil); err != nil {
		return err
	}
	server := &http.Server{
		Handler: h, ReadHeaderTimeout: dialTimeout, ReadTimeout: requestTimeout, WriteTimeout: requestTimeout, IdleTimeout: time.Minute,
		MaxHeaderBytes: 16 << 10,
		// Every TCP probe is a failed handshake.
		ErrorLog: slog.NewLogLogger(logr.ToSlogHandler(h.log), slog.LevelDebug),
	}
	stopped := make(chan error, 1)
	go func() {
		stopped <- server.Serve(tls.NewListener(listener, &tls.Config{GetConfigForClient: certificates.config, MinVersion: tls.VersionTLS13}))
	}()
	h.log.Info("serving the volume store", "directory", h.store.path, "address", listener.Addr().String(), "readOnly", h.readOnly)
	select {
	case err := <-stopped:
		return fmt.Errorf("serving the volume store: %w", err)
	case <-ctx.Done():
	}
	grace, cancel := context.WithTimeout(context.WithoutCancel(ctx), shutdownTimeout)
	defer cancel()
	if server.Shutdown(grace) != nil {
		return server.Close()
	}
	return nil
}

// serverCertificates keeps the last valid files, since a rotation can fall between two reads.
type serverCertificates struct {
	dir  string
	log  logr.Logger
	mu   sync.Mutex
	last *tls.Config
}

func (c *serverCertificates) config(*tls.ClientHelloInfo) (*tls.Config, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	config, err := c.load()
	switch {
	case err == nil:
		c.last = config
	case c.last == nil:
		return nil, fmt.Errorf("loading the certificates in %s: %w", c.dir, err)
	default:
		c.log.Error(err, "keeping the previous certificates", "directory", c.dir)
	}
	return c.last, nil
}

func (c *serverCertificates) load() (*tls.Config, error) {
	ca, caErr := os.ReadFile(filepath.Join(c.dir, "ca.crt"))
	cert, certErr := os.ReadFile(filepath.Join(c.dir, "tls.crt"))
	key, keyErr := os.ReadFile(filepath.Join(c.dir, "tls.key"))
	if err := errors.Join(caErr, certErr, keyErr); err != nil {
		return nil, err
	}
	own, err := pki.Identity{CA: ca, Certificate: cert, Key: key}.Client()
	if err != nil {
		return nil, err
	}
	pair, err := tls.X509KeyPair(cert, key)
	return &tls.Config{
		Certificates: []tls.Certificate{pair}, ClientCAs: own.RootCAs, ClientAuth: tls.RequireAndVerifyClientCert, Time: own.Time,
		MinVersion: tls.VersionTLS13, SessionTicketsDisabled: true,
	}, err
}

type handler struct {
	store    directory
	readOnly bool
	log      logr.Logger
}

func (h *handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	failure := protocol.FailureOf(h.handle(w, r))
	if failure == nil {
		return
	}
	status := http.StatusInternalServerError
	switch failure.Cause {
	case protocol.CauseObjectMissing:
		status = http.StatusNotFound
	case protocol.CauseObjectExists:
		status = http.StatusConflict
	case protocol.CauseStoreAccessDenied:
		status = http.StatusForbidden
	case protocol.CauseStoreMisconfigured:
		status = http.StatusBadRequest
	default:
	}
	if status != http.StatusNotFound {
		h.log.Error(failure, "request failed", "method", r.Method, "cause", failure.Cause)
	}
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(failure)
}

func (h *handler) handle(w http.ResponseWriter, r *http.Request) error {
	if name := r.TLS.PeerCertificates[0].Subject.CommonName; name != api.SubjectStore {
		return protocol.Failf(protocol.CauseStoreAccessDenied, "the volume store accepts only the certificate of %s, not of %q", api.SubjectStore, name)
	}
	if h.readOnly && r.Method != http.MethodGet {
		return protocol.Failf(protocol.CauseStoreAccessDenied, "the volume store is read-only")
	}
	query := r.URL.Query()
	switch r.Method + " " + r.URL.Path {
	case "PUT " + pathObject:
		body := http.MaxBytesReader(w, r.Body, maxObject)
		err := h.store.write(r.Context(), query.Get("key"), body, query.Get("immutable") == "true")
		if err != nil { // a client that is still sending would see a reset instead of the cause
			_, _ = io.Copy(io.Discard, body)
		}
		return err
	case "DELETE " + pathObject:
		return h.store.Delete(r.Context(), query.Get("key"))
	case "GET " + pathObject:
		return h.get(w, r)
	case "GET " + pathList:
		lines := json.NewEncoder(w)
		for o, err := range h.store.List(r.Context(), query.Get("prefix"), query.Get("recursive") == "true") {
			if lines.Encode(listLine{o.Key, o.Size, o.Modified, protocol.FailureOf(err)}) != nil {
				panic(http.ErrAbortHandler)
			}
		}
		return nil
	}
	return protocol.Failf(protocol.CauseStoreMisconfigured, "the volume store has no route %s %s", r.Method, r.URL.Path)
}

func (h *handler) get(w http.ResponseWriter, r *http.Request) error {
	query := r.URL.Query()
	offset, offsetErr := strconv.ParseInt(query.Get("offset"), 10, 64)
	length, lengthErr := strconv.ParseInt(query.Get("length"), 10, 64)
	if offsetErr != nil || lengthErr != nil {
		return protocol.Failf(protocol.CauseStoreMisconfigured, "offset and length must be numbers")
	}
	body, err := h.store.Get(r.Context(), query.Get("key"), Range{offset, length})
	if err != nil {
		return err
	}
	defer func() { _ = body.Close() }()
	if _, err := io.Copy(w, body); err != nil {
		h.log.V(1).Info("download aborted", "key", query.Get("key"), "error", err.Error())
		panic(http.ErrAbortHandler) // net/http drops the connection, so the client cannot take a part for the whole
	}
	return nil
}
