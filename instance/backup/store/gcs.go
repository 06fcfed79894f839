package store

import (
	"cmp"
	"context"
	"crypto/md5"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"time"

	"cnmsql.co/operator/internal/protocol"
)

var gcsBucketPattern = regexp.MustCompile(`^[a-z0-9][a-z0-9._-]+[a-z0-9]$`)

// maxGCSBucket is not in the pattern, which would grow with it.
const maxGCSBucket = 222

// gcs is a bucket of Google Cloud Storage, through its JSON API. See docs/internals/adr/0026-cloud-store-libraries.md.
type gcs struct {
	*connection
	bucket, storageClass string
}

func newGCS(c protocol.GCS) (*cloud, error) {
	if len(c.Bucket) > maxGCSBucket || !gcsBucketPattern.MatchString(c.Bucket) {
		return nil, misconfigured("bucket: %q is not a valid bucket name", c.Bucket)
	}
	source, err := googleTokens(c)
	if err != nil {
		return nil, err
	}
	conn, err := connect("bucket "+c.Bucket, cmp.Or(c.Endpoint, "https://storage.googleapis.com"), c.CA, c.InsecureSkipVerify, true)
	if err != nil {
		return nil, err
	}
	if conn.tokens, err = newTokens(source, c.CA); err != nil {
		return nil, err
	}
	return &cloud{conn, &gcs{conn, c.Bucket, c.StorageClass}}, nil
}

// gcsRequest is one request. action describes it in error messages.
type gcsRequest struct {
	action, method, path string
	query                url.Values
	header               http.Header
	body                 [][]byte
}

func (g *gcs) bucketPath() string { return "/storage/v1/b/" + g.bucket }

func (g *gcs) objectPath(key string) string {
	return g.bucketPath() + "/o/" + strings.ReplaceAll(url.QueryEscape(key), "+", "%20")
}

func (g *gcs) request(ctx context.Context, q gcsRequest) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, q.method, g.url+q.path, nil)
	if err != nil {
		return nil, misconfigured("addressing %s: %v", g.name, err)
	}
	req.URL.RawQuery = q.query.Encode()
	maps.Copy(req.Header, q.header)
	req.Header.Set("User-Agent", "cnmsql")
	return g.exchange(req, func(resp *http.Response) *refusal { return g.refusal(q.action, resp) }, q.body...)
}

// call decodes the response, which must be a resource of the given kind.
func (g *gcs) call(ctx context.Context, q gcsRequest, kind string, into any) error {
	resp, err := g.request(ctx, q)
	if err != nil {
		return err
	}
	defer drain(resp)
	text, err := io.ReadAll(io.LimitReader(resp.Body, maxPage))
	if err != nil {
		return err
	}
	var resource struct{ Kind string }
	if json.Unmarshal(text, &resource) != nil || resource.Kind != kind || json.Unmarshal(text, into) != nil {
		return misconfigured("%s: %s did not respond like Google Cloud Storage; check endpoint", q.action, g.name)
	}
	return nil
}

// upload is one request with two parts, the object's metadata and its content.
func (g *gcs) upload(ctx context.Context, key string, data []byte, digest [md5.Size]byte, o PutOptions) error {
	object := struct {
		Name         string `json:"name"`
		MD5          []byte `json:"md5Hash"`
		StorageClass string `json:"storageClass,omitempty"`
	}{Name: key, MD5: digest[:]}
	if o.Bulk {
		object.StorageClass = g.storageClass
	}
	metadata, err := json.Marshal(object)
	if err != nil {
		return fmt.Errorf("encoding the metadata of %s: %w", key, err)
	}
	boundary := rand.Text()
	q := gcsRequest{
		action: "writing " + key, method: http.MethodPost, path: "/upload" + g.bucketPath() + "/o",
		query:  url.Values{"uploadType": {"multipart"}, "fields": {"kind"}},
		header: http.Header{"Content-Type": {"multipart/related; boundary=" + boundary}},
		body: [][]byte{
			fmt.Appendf(nil, "--%s\r\nContent-Type: application/json; charset=UTF-8\r\n\r\n%s\r\n", boundary, metadata),
			fmt.Appendf(nil, "--%s\r\nContent-Type: application/octet-stream\r\n\r\n", boundary),
			data,
			fmt.Appendf(nil, "\r\n--%s--\r\n", boundary),
		},
	}
	if o.Immutable {
		q.query.Set("ifGenerationMatch", "0")
	}
	err = g.call(ctx, q, "storage#object", &struct{}{})
	if r := refusalOf(err); o.Immutable && r.status == http.StatusPreconditionFailed && r.code == "conditionNotMet" {
		return exists(key)
	}
	return err
}

func (g *gcs) download(ctx context.Context, key string, r Range) (io.ReadCloser, bool, error) {
	q := gcsRequest{action: "reading " + key, method: http.MethodGet, path: g.objectPath(key), query: url.Values{"alt": {"media"}}}
	if r.Length > 0 {
		q.header = http.Header{"Range": {fmt.Sprintf("bytes=%d-%d", r.Offset, r.Offset+r.Length-1)}}
	} else if r.Offset > 0 {
		q.header = http.Header{"Range": {fmt.Sprintf("bytes=%d-", r.Offset)}}
	}
	resp, err := g.request(ctx, q)
	if err != nil {
		return nil, false, g.explainNotFound(ctx, key, err)
	}
	return resp.Body, resp.StatusCode == http.StatusPartialContent, nil
}

func (g *gcs) remove(ctx context.Context, key string) error {
	resp, err := g.request(ctx, gcsRequest{action: "deleting " + key, method: http.MethodDelete, path: g.objectPath(key)})
	if err != nil {
		return g.explainNotFound(ctx, key, err)
	}
	drain(resp)
	return nil
}

// explainNotFound decides what a 404 for an object means: the API has one code for a missing object and a missing
// bucket, and a proxy may send it too. Unless the response names the object as missing, a listing decides.
func (g *gcs) explainNotFound(ctx context.Context, key string, err error) error {
	switch r := refusalOf(err); {
	case r.status != http.StatusNotFound:
		return err
	case r.code == gcsNoSuchObject:
		return missing(key)
	}
	// A key sorts before all others that it is a prefix of, so one entry is enough.
	objects, next, err := g.list(ctx, url.Values{"prefix": {key}, "maxResults": {"1"}})
	switch {
	case err != nil:
		return err
	case len(objects) > 0 && objects[0].Key == key, len(objects) == 0 && next != "":
		return protocol.Failf(protocol.CauseStoreUnreachable, "%s did not find %s, but its listing does not confirm that", g.name, key)
	}
	return missing(key)
}

func (g *gcs) page(ctx context.Context, prefix string, depth Depth, token string) ([]Object, string, error) {
	query := url.Values{"prefix": {prefix}}
	if depth == Shallow {
		query.Set("delimiter", "/")
	}
	if token != "" {
		query.Set("pageToken", token)
	}
	return g.list(ctx, query)
}

// list leaves out the empty objects that consoles create as folders.
func (g *gcs) list(ctx context.Context, query url.Values) (objects []Object, next string, err error) {
	var p struct {
		NextPageToken string
		Prefixes      []string
		Items         []struct {
			Name    string
			Size    int64 `json:",string"`
			Updated time.Time
		}
	}
	query.Set("fields", "kind,nextPageToken,prefixes,items(name,size,updated)")
	q := gcsRequest{action: "listing /" + query.Get("prefix"), method: http.MethodGet, path: g.bucketPath() + "/o", query: query}
	if err := g.call(ctx, q, "storage#objects", &p); err != nil {
		return nil, "", err
	}
	for _, item := range p.Items {
		if !strings.HasSuffix(item.Name, "/") {
			objects = append(objects, Object{Key: item.Name, Size: item.Size, Modified: item.Updated})
		}
	}
	for _, directory := range p.Prefixes {
		objects = append(objects, Object{Key: directory})
	}
	return objects, p.NextPageToken, nil
}
