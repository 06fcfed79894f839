package store

import (
	"cmp"
	"encoding/xml"
	"io"
	"net/http"
	"time"

	"cnmsql.co/operator/internal/protocol"
)

func (a *azure) refusal(action string, resp *http.Response) *refusal {
	var body struct{ Code string }
	_ = xml.NewDecoder(io.LimitReader(resp.Body, 64<<10)).Decode(&body) // a proxy's error page has no code
	r := &refusal{status: resp.StatusCode, code: cmp.Or(resp.Header.Get("X-Ms-Error-Code"), body.Code)}
	cause, remedy := a.classify(r)
	if cause == protocol.CauseStoreAccessDenied && !a.sasExpires.IsZero() && time.Now().After(a.sasExpires) {
		remedy = "the SAS token expired at " + a.sasExpires.UTC().Format(time.RFC3339) + ": put a new one in its Secret"
	}
	return a.refused(r, action, cause, remedy)
}

func (a *azure) classify(r *refusal) (cause protocol.Cause, remedy string) {
	const retry = "check the service's health"
	switch r.code {
	case "ContainerNotFound", "ContainerBeingDeleted":
		return protocol.CauseBucketNotFound, "create the container or correct its name in bucket"
	case "BlobImmutableDueToPolicy", "BlobImmutableDueToLegalHold":
		return protocol.CauseStoreLocked,
			"the container does not let blobs be overwritten or deleted; remove its immutability policy and holds, or use version-level immutability"
	case "AuthenticationFailed", "InvalidAuthenticationInfo", "NoAuthenticationInformation":
		return protocol.CauseStoreAccessDenied, "check storageAccount, the credentials and the node's clock"
	case "KeyBasedAuthenticationNotPermitted":
		return protocol.CauseStoreAccessDenied, "allow shared key access to the storage account, or use workloadIdentity"
	case "AuthorizationFailure", "AuthorizationSourceIPMismatch":
		return protocol.CauseStoreAccessDenied, "check the credentials, and that the storage account's network rules allow the nodes"
	case "AccountIsDisabled":
		return protocol.CauseStoreAccessDenied, "enable the storage account and its subscription"
	case "BlobArchived", "BlobBeingRehydrated":
		return protocol.CauseStoreMisconfigured, "rehydrate the blob, and keep the store's blobs out of the Archive tier"
	case "Md5Mismatch":
		return protocol.CauseStoreUnreachable, retry
	}
	switch denied := r.status == http.StatusUnauthorized || r.status == http.StatusForbidden; {
	case denied && a.sas != "":
		return protocol.CauseStoreAccessDenied, "the SAS token needs the permissions read and list on the container, and for backups write and delete"
	case denied && a.tokens != nil:
		return protocol.CauseStoreAccessDenied, "the identity needs the role Storage Blob Data Reader, and for backups Storage Blob Data Contributor"
	case denied:
		return protocol.CauseStoreAccessDenied, "check storageAccount and storageKey"
	case temporary(r.status):
		return protocol.CauseStoreUnreachable, retry
	}
	return protocol.CauseStoreMisconfigured, "check endpoint, storageAccount and storageClass"
}
