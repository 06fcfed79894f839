package store

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"

	"cnmsql.co/operator/internal/protocol"
)

// accessKey signs requests.
type accessKey struct{ id, secret, sessionToken string }

func (s *s3) accessKey(ctx context.Context) (accessKey, error) {
	if s.role != nil {
		return s.role.get(ctx)
	}
	return accessKey{s.config.AccessKeyID, s.config.SecretAccessKey, s.config.SessionToken}, ctx.Err()
}

// roleCredentials come from the Pod's web identity, the container credentials or the node's role. The store's private
// CA and insecureSkipVerify do not apply to those services. Only tests set endpoint.
func roleCredentials(region, endpoint string) *credentialCache[accessKey] {
	config, _ := serverTLS("", false) // only a CA can be invalid
	t := newTransport("", config).http
	t.Proxy = func(r *http.Request) (*url.URL, error) {
		if r.URL.Scheme == "http" { // a link-local metadata service
			return nil, nil
		}
		return http.ProxyFromEnvironment(r)
	}
	client := &http.Client{Transport: credentialService{t}, Timeout: dialTimeout}
	provider := &credentials.IAM{Client: client, Region: region, Endpoint: endpoint}
	return newCredentialCache(func(ctx context.Context) (accessKey, time.Time, error) {
		v, err := provider.RetrieveWithCredContext(&credentials.CredContext{Context: ctx})
		switch {
		case ctx.Err() != nil:
			err = ctx.Err()
		case err != nil:
			err = roleFailure(err)
		case v.AccessKeyID == "" || v.SecretAccessKey == "":
			err = protocol.Failf(protocol.CauseStoreUnreachable, "inheritFromIAMRole: the credential service returned no access key; check its health")
		}
		return accessKey{v.AccessKeyID, v.SecretAccessKey, v.SessionToken}, v.Expiration, err
	})
}

// credentialService turns a temporary failure of the service, and a response that breaks off, into an error of the
// connection. The credential providers drop the status code, so both would look like a denial.
type credentialService struct{ next http.RoundTripper }

func (c credentialService) RoundTrip(req *http.Request) (*http.Response, error) {
	resp, err := c.next.RoundTrip(req)
	if err != nil {
		return nil, err
	}
	defer drain(&http.Response{Body: resp.Body})
	if temporary(resp.StatusCode) {
		return nil, fmt.Errorf("the credential service returned %d %s", resp.StatusCode, http.StatusText(resp.StatusCode))
	}
	body, err := io.ReadAll(io.LimitReader(resp.Body, 1<<20))
	if err != nil {
		return nil, err
	}
	resp.Body = io.NopCloser(bytes.NewReader(body))
	return resp, nil
}

func roleFailure(err error) error {
	problem := networkProblem(err)
	_, transient := errors.AsType[*url.Error](err)
	if sts, ok := errors.AsType[credentials.ErrorResponse](err); ok {
		problem = "STS returned " + sts.STSError.Code
		switch sts.STSError.Code { // STS sends these with status 400
		case "Throttling", "ThrottlingException", "RequestLimitExceeded", "IDPCommunicationError":
			transient = true
		}
	}
	if transient {
		return protocol.Failf(protocol.CauseStoreUnreachable,
			"inheritFromIAMRole: cannot get credentials: %s; check that the Pod has a role and can reach the credential service", problem)
	}
	return protocol.Failf(protocol.CauseStoreAccessDenied,
		"inheritFromIAMRole: cannot get credentials: %s; check that the role's trust policy covers the Pod's ServiceAccount", problem)
}
