package mariabackup

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"net/http"
	"strconv"

	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

// maxProblem bounds the body of a refusal, in bytes.
const maxProblem = 64 << 10

// Errors of a download.
var (
	// ErrBusy: the donor is sending another copy.
	ErrBusy = errors.New("the donor is sending another copy")
	// ErrIncomplete: the stream ended without a trailer that reports success.
	ErrIncomplete = errors.New("the copy is incomplete")
	// ErrChecksum: the received bytes are not the ones that the donor sent.
	ErrChecksum = errors.New("the copy has a wrong checksum")
)

// Download is a copy that is being received. Read returns io.EOF only after the trailer has verified all of it.
type Download struct {
	// Size is the donor's estimate in bytes, 0 if unknown.
	Size int64

	response *http.Response
	sum      hash.Hash
}

// Fetch requests a copy for a server of this version from the control API at base, such as https://c1-1:8443. The caller
// closes the result.
func Fetch(ctx context.Context, client *http.Client, base string, v flavor.Version) (*Download, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, base+protocol.PathCopy+"?"+protocol.CopySeries+"="+series(v), nil)
	if err != nil {
		return nil, fmt.Errorf("requesting a copy: %w", err)
	}
	r, err := client.Do(request)
	if err != nil {
		return nil, fmt.Errorf("requesting a copy: %w", err)
	}
	if r.StatusCode == http.StatusOK {
		size, _ := strconv.ParseInt(r.Header.Get(protocol.CopySize), 10, 64)
		return &Download{Size: max(size, 0), response: r, sum: sha256.New()}, nil
	}
	defer func() { _ = r.Body.Close() }()
	if r.StatusCode == http.StatusTooManyRequests {
		return nil, ErrBusy
	}
	var problem protocol.Problem
	_ = json.NewDecoder(io.LimitReader(r.Body, maxProblem)).Decode(&problem) // without one the status says enough
	return nil, fmt.Errorf("requesting a copy: %s: %s", r.Status, problem.Error)
}

// Read implements io.Reader.
func (d *Download) Read(p []byte) (int, error) {
	n, err := d.response.Body.Read(p)
	d.sum.Write(p[:n])
	switch {
	case err == nil:
		return n, nil
	case !errors.Is(err, io.EOF):
		return n, fmt.Errorf("%w: %w", ErrIncomplete, err)
	}
	trailer := d.response.Trailer
	switch status := trailer.Get(protocol.CopyStatus); {
	case status == "":
		return n, fmt.Errorf("%w: the stream has no trailer", ErrIncomplete)
	case status != protocol.CopyOK:
		return n, fmt.Errorf("%w: the donor reports %s", ErrIncomplete, status)
	case trailer.Get(protocol.CopySHA256) != hex.EncodeToString(d.sum.Sum(nil)):
		return n, ErrChecksum
	}
	return n, io.EOF
}

// Close ends the download, and with it the donor's mariadb-backup.
func (d *Download) Close() error { return d.response.Body.Close() }
