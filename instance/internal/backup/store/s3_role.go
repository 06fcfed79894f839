package store

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"

	"github.com/minio/minio-go/v7/pkg/credentials"

	"cnmsql.co/operator/instance/protocol"
)

// roleCredentials come from the Pod's web identity, the container credentials or the node's role. The store's private
// CA and insecureSkipVerify do not apply to those services. Only tests set endpoint.
func roleCredentials(region, endpoint string) *credentials.Credentials {
	config, _ := serverTLS("", false) // only a CA can be invalid
	t := newTransport("", config).http
	t.Proxy = func(r *http.Request) (*url.URL, error) {
		if r.URL.Scheme == "http" { // a link-local metadata service
			return nil, nil
		}
		return http.ProxyFromEnvironment(r)
	}
	client := &http.Client{Transport: credentialService{t}, Timeout: dialTimeout}
	return credentials.New(&credentials.IAM{Client: client, Region: region, Endpoint: endpoint})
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
