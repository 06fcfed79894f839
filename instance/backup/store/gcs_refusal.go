package store

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"strings"

	"cnmsql.co/operator/internal/protocol"
)

// gcsNoSuchObject is the code that refusal gives to a 404 whose text names the object, and not the bucket, as missing.
// It only saves a listing.
const gcsNoSuchObject = "noSuchObject"

func (g *gcs) refusal(action string, resp *http.Response) *refusal {
	text, _ := io.ReadAll(io.LimitReader(resp.Body, 64<<10))
	var body struct {
		Error struct {
			Message string
			Errors  []struct{ Reason string }
		}
	}
	_ = json.Unmarshal(text, &body) // The error of a download is plain text, and a proxy's is a page.
	r := &refusal{status: resp.StatusCode}
	if len(body.Error.Errors) > 0 {
		r.code = body.Error.Errors[0].Reason
	}
	if noObject := "No such object: " + g.bucket + "/"; bytes.HasPrefix(text, []byte(noObject)) || strings.HasPrefix(body.Error.Message, noObject) {
		r.code = gcsNoSuchObject
	}
	cause, remedy := classifyGCS(r)
	return g.refused(r, action, cause, remedy)
}

func classifyGCS(r *refusal) (cause protocol.Cause, remedy string) {
	switch r.code {
	case "notFound":
		return protocol.CauseBucketNotFound, "create the bucket or correct its name"
	case "retentionPolicyNotMet", "objectUnderActiveHold":
		return protocol.CauseStoreLocked,
			"the bucket does not let objects be overwritten or deleted; remove its retention policy and holds, and use soft delete instead"
	case "accountDisabled", "UserProjectAccountProblem":
		return protocol.CauseStoreAccessDenied, "check the billing account of the bucket's project"
	case "rateLimitExceeded", "userRateLimitExceeded":
		return protocol.CauseStoreUnreachable, "check the project's quotas"
	}
	switch {
	case r.status == http.StatusUnauthorized:
		return protocol.CauseStoreAccessDenied, "check the credentials"
	case r.status == http.StatusForbidden:
		return protocol.CauseStoreAccessDenied,
			"the identity needs roles/storage.objectViewer on the bucket, and for backups roles/storage.objectUser"
	case temporary(r.status):
		return protocol.CauseStoreUnreachable, "check the service's health"
	case strings.HasPrefix(r.code, "cloudKms"):
		return protocol.CauseStoreMisconfigured, kmsRemedy
	}
	return protocol.CauseStoreMisconfigured, "check endpoint and storageClass, and that the bucket does not use Requester Pays"
}
