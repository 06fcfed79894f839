package store

import (
	"context"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/container"
	"github.com/AzureAD/microsoft-authentication-library-for-go/apps/confidential"

	"cnmsql.co/operator/internal/protocol"
)

// azureCredentials are empty with workload identity, whose token the connection adds.
type azureCredentials struct {
	key *container.SharedKeyCredential
	// sas is a URL query. sasExpires is zero if the token does not state it.
	sas        string
	sasExpires time.Time
}

// parseAzureCredentials does not quote a secret.
func parseAzureCredentials(c protocol.Azure) (parsed azureCredentials, err error) {
	switch key, sas := c.StorageKey != "", c.SASToken != ""; {
	case key && !sas && !c.WorkloadIdentity:
		if parsed.key, err = container.NewSharedKeyCredential(c.Account, c.StorageKey); err != nil {
			return parsed, misconfigured("credentials.storageKey: is not Base64; use the account's access key alone, not a connection string")
		}
	case sas && !key && !c.WorkloadIdentity:
		text := strings.TrimPrefix(c.SASToken, "?")
		query, err := url.ParseQuery(text)
		if err != nil || query.Get("sig") == "" || strings.Contains(text, "://") {
			return parsed, misconfigured("credentials.sasToken: is not a SAS token; use only the part of a SAS URL after the question mark")
		}
		parsed.sas = query.Encode()
		for _, layout := range []string{time.RFC3339, "2006-01-02T15:04Z07:00", time.DateOnly} {
			if expires, err := time.Parse(layout, query.Get("se")); err == nil {
				parsed.sasExpires = expires
			}
		}
	case key || sas || !c.WorkloadIdentity:
		return parsed, misconfigured("credentials: set exactly one of storageKey, sasToken and workloadIdentity")
	}
	return parsed, nil
}

func (c azureCredentials) client(address string, options *container.ClientOptions) (*container.Client, error) {
	if c.key != nil {
		return container.NewClientWithSharedKeyCredential(address, c.key, options)
	}
	if c.sas != "" {
		address += "?" + c.sas
	}
	return container.NewClientWithNoCredential(address, options)
}

func entraTokens() tokenSource {
	return tokenSource{
		field: "workloadIdentity", fetch: entraToken,
		denied:      "check that the Azure identity has a federated credential for the Pod's ServiceAccount",
		unreachable: "check that the Pod can reach AZURE_AUTHORITY_HOST",
	}
}

// entraToken exchanges the Pod's projected ServiceAccount token. It reads the file each time: the kubelet replaces it.
func entraToken(ctx context.Context, client *http.Client) (string, time.Time, error) {
	var host, tenant, clientID, file string
	for _, v := range []struct {
		name string
		into *string
	}{{"AZURE_FEDERATED_TOKEN_FILE", &file}, {"AZURE_CLIENT_ID", &clientID}, {"AZURE_TENANT_ID", &tenant}, {"AZURE_AUTHORITY_HOST", &host}} {
		//nolint:forbidigo // Azure's webhook sets these for its libraries, as that of EKS does for an IAM role.
		if *v.into = os.Getenv(v.name); *v.into == "" {
			return "", time.Time{}, protocol.Failf(protocol.CauseStoreAccessDenied, "credentials.workloadIdentity: %s is not set; "+
				"the Pod needs Azure's workload identity webhook, and a ServiceAccount with the annotation azure.workload.identity/client-id", v.name)
		}
	}
	assertion, err := os.ReadFile(file)
	if err != nil {
		return "", time.Time{}, protocol.Failf(protocol.CauseStoreAccessDenied,
			"credentials.workloadIdentity: cannot read the projected token: %v; check Azure's workload identity webhook", err)
	}
	credential := confidential.NewCredFromAssertionCallback(func(context.Context, confidential.AssertionRequestOptions) (string, error) {
		return strings.TrimSpace(string(assertion)), nil
	})
	// Discovery of the instance or the region would contact other hosts than the authority, the metadata service included.
	app, err := confidential.New(strings.TrimRight(host, "/")+"/"+tenant, clientID, credential,
		confidential.WithHTTPClient(client), confidential.WithInstanceDiscovery(false), confidential.WithAzureRegion(""))
	if err != nil {
		return "", time.Time{}, misconfigured("credentials.workloadIdentity: AZURE_AUTHORITY_HOST must be an https URL, and AZURE_TENANT_ID a tenant")
	}
	result, err := app.AcquireTokenByCredential(ctx, []string{"https://storage.azure.com/.default"})
	return result.AccessToken, result.ExpiresOn, err
}
