package store

import (
	"cmp"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"

	"cnmsql.co/operator/internal/protocol"
)

const (
	bucketTwiceRemedy = "endpoint seems to contain the bucket's name: remove it from endpoint"
	kmsRemedy         = "check that the KMS key exists, is enabled and is in the bucket's region"
	lockRemedy        = "remove the bucket's retention rule, or use Object Lock with versioning, which allows both"
)

// refusal is an error response of an object store.
type refusal struct {
	protocol.Failure
	status int
	code   string
}

func (r *refusal) Unwrap() error { return &r.Failure }

// refusalOf is the zero value for any other error.
func refusalOf(err error) *refusal {
	if r, ok := errors.AsType[*refusal](err); ok {
		return r
	}
	return &refusal{}
}

// unsupported reports whether the server may have rejected a header or parameter that it does not know.
func (r *refusal) unsupported() bool {
	return r.status == http.StatusNotImplemented || r.status == http.StatusBadRequest && r.Cause == protocol.CauseStoreMisconfigured
}

// wrongDigest reports whether S3, Azure or GCS rejected the content of a write. GCS has only a general code for that.
func (r *refusal) wrongDigest() bool {
	return r.status == http.StatusBadRequest && slices.Contains([]string{"BadDigest", "InvalidDigest", "Md5Mismatch", "invalid"}, r.code)
}

// badCredentials reports whether the server does not accept the credentials at all.
func (r *refusal) badCredentials() bool {
	switch r.code {
	case "InvalidAccessKeyId", "XAdminUserNotFound", "SignatureDoesNotMatch", "ExpiredToken", "InvalidToken", "InvalidTokenId", "TokenRefreshRequired":
		return true
	}
	return false
}

// forbidden reports a 403 that gives no reason. Servers also send it for an absent object and for a locked one.
func (r *refusal) forbidden() bool {
	return r.status == http.StatusForbidden && r.Cause == protocol.CauseStoreAccessDenied && !r.badCredentials() && r.code != "RequestTimeTooSkewed"
}

// refusal uses the error's code and not its text, in which some servers put request IDs and times.
func (s *s3) refusal(q s3Request, resp *http.Response) *refusal {
	var body struct{ Code, Region string }
	_ = xml.NewDecoder(io.LimitReader(resp.Body, 64<<10)).Decode(&body) // a proxy's error page has no code
	r := &refusal{status: resp.StatusCode, code: body.Code}
	if r.status == http.StatusNotFound && r.code == "NoSuchKey" && q.key != "" && q.method != http.MethodPut {
		r.Failure = *protocol.FailureOf(missing(q.key))
		return r
	}
	cause, remedy := r.classify()
	if region := cmp.Or(body.Region, resp.Header.Get("X-Amz-Bucket-Region")); cause == protocol.CauseStoreMisconfigured &&
		region != s.config.Region && regionPattern.MatchString(region) {
		remedy = fmt.Sprintf("set region to %.64s", region)
	}
	if s.config.SignatureV2 && r.code == "SignatureDoesNotMatch" {
		remedy += ", or remove signatureVersion: with version 2, some servers reject a path that has special characters"
	}
	if s.bucketTwice && r.status == http.StatusNotFound {
		remedy = bucketTwiceRemedy + ", or " + remedy
	}
	action := q.method + " " + q.key
	if q.key == "" {
		action = "listing /" + q.query.Get("prefix")
	}
	r.Failure = protocol.Failure{Cause: cause, Message: fmt.Sprintf("%s: %s returned %d %.64s; %s",
		action, s.name, r.status, cmp.Or(r.code, http.StatusText(r.status)), remedy)}
	return r
}

func (r *refusal) classify() (cause protocol.Cause, remedy string) {
	const retry = "check the server's health"
	if r.badCredentials() {
		return protocol.CauseStoreAccessDenied, "check the credentials"
	}
	switch r.code {
	case "NoSuchBucket":
		return protocol.CauseBucketNotFound, "create the bucket or correct its name"
	case "ObjectLocked", "ObjectLockedByBucketPolicy", "RetentionPolicyNotMet", "ObjectUnderActiveHold", "FileImmutable", "RetentionRuleViolation":
		return protocol.CauseStoreLocked, "the bucket does not let objects be overwritten or deleted; " + lockRemedy
	case "RequestTimeTooSkewed":
		return protocol.CauseStoreAccessDenied, "synchronize the clocks of the node and the server"
	case "InvalidObjectState":
		return protocol.CauseStoreMisconfigured, "restore the object from its archive tier, and use a storageClass that allows immediate reads"
	case "QuotaExceeded", "XMinioStorageFull", "XMinioAdminBucketQuotaExceeded":
		return protocol.CauseStoreFull, "add space or shorten retentionPolicy"
	case "RequestTimeout", "BadDigest", "IncompleteBody", "ConditionalRequestConflict", "OperationAborted", "KMS.ThrottlingException":
		return protocol.CauseStoreUnreachable, retry
	}
	switch {
	case r.status == http.StatusUnauthorized, r.status == http.StatusForbidden:
		return protocol.CauseStoreAccessDenied, "the credentials need s3:ListBucket and s3:GetObject, and for backups s3:PutObject and s3:DeleteObject; " +
			"with a KMS key, also kms:Decrypt and kms:GenerateDataKey"
	case r.status == http.StatusInsufficientStorage:
		return protocol.CauseStoreFull, "add space or shorten retentionPolicy"
	case temporary(r.status):
		return protocol.CauseStoreUnreachable, retry
	case strings.HasPrefix(r.code, "KMS."):
		return protocol.CauseStoreMisconfigured, kmsRemedy
	}
	return protocol.CauseStoreMisconfigured, "check endpoint, region, forcePathStyle, serverSideEncryption and storageClass"
}

// temporary reports whether a request that got this status may succeed later.
func temporary(status int) bool {
	return status == http.StatusRequestTimeout || status == http.StatusTooManyRequests || status >= 500 && status != http.StatusNotImplemented
}
