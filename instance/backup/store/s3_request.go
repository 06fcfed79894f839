package store

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/url"
	"regexp"
	"strings"

	"github.com/minio/minio-go/v7/pkg/s3utils"
	"github.com/minio/minio-go/v7/pkg/signer"

	"cnmsql.co/operator/internal/protocol"
)

var regionPattern = regexp.MustCompile(`^[A-Za-z0-9_.-]+$`)

func newS3(c protocol.S3) (*s3, error) {
	c.Region = cmp.Or(c.Region, "us-east-1")
	if err := checkS3(c); err != nil {
		return nil, protocol.Failf(protocol.CauseStoreMisconfigured, "%v", err)
	}
	u, err := endpointOf(c)
	if err != nil {
		return nil, protocol.Failf(protocol.CauseStoreMisconfigured, "%v", err)
	}
	s := &s3{config: c, transport: newTransport(fmt.Sprintf("bucket %s at %s", c.Bucket, u), nil)}
	s.http.Proxy = http.ProxyFromEnvironment
	if u.Scheme == "https" {
		if s.http.TLSClientConfig, err = serverTLS(c.CA, c.InsecureSkipVerify); err != nil {
			return nil, err
		}
	}
	// An IP address has no subdomains, and a wildcard certificate does not cover a bucket name with dots.
	s.virtualHost = !c.PathStyle && net.ParseIP(u.Hostname()) == nil && (u.Scheme != "https" || !strings.Contains(c.Bucket, "."))
	if s.virtualHost {
		s.bucket = u.Scheme + "://" + c.Bucket + "." + u.Host + s3utils.EncodePath(u.Path)
	} else {
		s.bucket = u.Scheme + "://" + u.Host + s3utils.EncodePath(u.Path) + "/" + c.Bucket
	}
	s.bucketTwice = namesBucket(u, c.Bucket)
	if c.AccessKeyID == "" {
		s.role = roleCredentials(c.Region, "")
	}
	return s, nil
}

func checkS3(c protocol.S3) error {
	sse := c.ServerSideEncryption
	switch {
	case s3utils.CheckValidBucketName(c.Bucket) != nil:
		return fmt.Errorf("bucket: %q is not a valid bucket name", c.Bucket)
	case !regionPattern.MatchString(c.Region):
		return fmt.Errorf("region: %q is not a region name, such as us-east-1", c.Region)
	case (c.AccessKeyID == "") != (c.SecretAccessKey == ""), c.AccessKeyID == "" && !c.IAMRole:
		return errors.New("credentials: set accessKeyId and secretAccessKey, or inheritFromIAMRole")
	case strings.ContainsAny(c.AccessKeyID+c.SecretAccessKey+c.SessionToken, "\r\n"):
		return errors.New("credentials: a value contains a line break; create the Secret without it")
	case sse != "" && sse != "AES256" && sse != "aws:kms" && !strings.HasPrefix(sse, "aws:kms:"):
		return fmt.Errorf("serverSideEncryption: %q is not AES256, aws:kms or aws:kms:<key ID>", sse)
	}
	return nil
}

func endpointOf(c protocol.S3) (*url.URL, error) {
	text := c.Endpoint
	switch {
	case text == "" && strings.HasPrefix(c.Region, "cn-"):
		text = "https://s3." + c.Region + ".amazonaws.com.cn"
	case text == "":
		text = "https://s3." + c.Region + ".amazonaws.com"
	}
	return parseEndpoint(text)
}

// namesBucket reports whether an endpoint looks like the bucket's own URL. That is only a hint: a server at
// backups.example.com may well have a bucket named backups.
func namesBucket(endpoint *url.URL, bucket string) bool {
	return strings.HasPrefix(strings.ToLower(endpoint.Host), strings.ToLower(bucket)+".") || strings.HasSuffix(endpoint.Path, "/"+bucket)
}

// withEndpointHint explains a failure to connect to <bucket>.<bucket>.<host>.
func (s *s3) withEndpointHint(err error) error {
	if f, ok := errors.AsType[*protocol.Failure](err); ok && s.bucketTwice && s.virtualHost {
		return protocol.Failf(f.Cause, "%s; %s", f.Message, bucketTwiceRemedy)
	}
	return err
}

// s3Request is a request for an object or, without a key, for the bucket.
type s3Request struct {
	method, key string
	query       url.Values
	header      http.Header
	data        []byte
}

// attempt sends a request, and once more with new credentials if the role's session has expired.
func (s *s3) attempt(ctx context.Context, q s3Request) (*http.Response, error) {
	resp, err := s.exchange(ctx, q)
	if s.role != nil && refusalOf(err).badCredentials() {
		return s.exchange(ctx, q)
	}
	return resp, err
}

// exchange sends a request once. A response that is not a success becomes a refusal.
func (s *s3) exchange(ctx context.Context, q s3Request) (*http.Response, error) {
	key, err := s.accessKey(ctx)
	if err != nil {
		return nil, err
	}
	req, err := s.sign(ctx, q, key)
	if err != nil {
		return nil, err
	}
	resp, err := s.send(req, q.data)
	if err != nil {
		return nil, s.withEndpointHint(err)
	}
	if resp.StatusCode/100 == 2 {
		return resp, nil
	}
	defer drain(resp)
	r := s.refusal(q, resp)
	switch {
	case s.role == nil:
	case r.badCredentials():
		s.role.reject(key)
	case r.Cause == protocol.CauseStoreAccessDenied:
		s.role.suspect(key) // A revoked session looks like a missing permission.
	}
	return nil, r
}

func (s *s3) sign(ctx context.Context, q s3Request, key accessKey) (*http.Request, error) {
	target := s.bucket + "/" + s3utils.EncodePath(q.key)
	if len(q.query) > 0 {
		target += "?" + s3utils.QueryEncode(q.query)
	}
	req, err := http.NewRequestWithContext(ctx, q.method, target, nil)
	if err != nil {
		return nil, protocol.Failf(protocol.CauseStoreMisconfigured, "addressing %s: %v", s.name, err)
	}
	maps.Copy(req.Header, q.header)
	req.Header.Set("User-Agent", "cnmsql")
	if s.config.SignatureV2 {
		if key.sessionToken != "" {
			req.Header.Set("X-Amz-Security-Token", key.sessionToken)
		}
		return signer.SignV2(*req, key.id, key.secret, s.virtualHost), nil
	}
	// With TLS and a signed Content-MD5, a second hash of the payload adds nothing.
	payload := "UNSIGNED-PAYLOAD"
	if len(q.data) == 0 || req.URL.Scheme != "https" {
		sum := sha256.Sum256(q.data)
		payload = hex.EncodeToString(sum[:])
	}
	req.Header.Set("X-Amz-Content-Sha256", payload)
	return signer.SignV4(*req, key.id, key.secret, key.sessionToken, s.config.Region), nil
}
