package store

import (
	"bytes"
	"cmp"
	"context"
	"crypto/md5"
	"errors"
	"io"
	"net/http"
	"regexp"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/streaming"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blob"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blockblob"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/container"

	"cnmsql.co/operator/internal/protocol"
)

// azurePage is a fifth of the service's default, to bound memory.
const azurePage int32 = 1000

var (
	azureAccountPattern   = regexp.MustCompile(`^[a-z0-9]{3,24}$`)
	azureContainerPattern = regexp.MustCompile(`^[a-z0-9]+(-[a-z0-9]+)*$`)
)

// azure is a container of Azure Blob Storage. The SDK builds, signs and parses its requests. The connection sends them,
// so that timeouts, retries and error messages are those of the other stores.
type azure struct {
	*connection
	azureCredentials
	container string
	tier      blob.AccessTier
}

func newAzure(c protocol.Azure) (*cloud, error) {
	switch {
	case !azureAccountPattern.MatchString(c.Account):
		return nil, misconfigured("storageAccount: %q is not a valid account name", c.Account)
	case !azureContainerPattern.MatchString(c.Container):
		return nil, misconfigured("bucket: %q is not a valid container name", c.Container)
	}
	credentials, err := parseAzureCredentials(c)
	if err != nil {
		return nil, err
	}
	endpoint := cmp.Or(c.Endpoint, "https://"+c.Account+".blob.core.windows.net")
	conn, err := connect("container "+c.Container, endpoint, c.CA, c.InsecureSkipVerify, c.StorageKey == "")
	if err == nil && c.WorkloadIdentity {
		conn.tokens, err = newTokens(entraTokens(), c.CA)
	}
	if err != nil {
		return nil, err
	}
	return &cloud{conn, &azure{conn, credentials, c.Container, blob.AccessTier(c.AccessTier)}}, nil
}

// call runs one operation of the SDK, whose request has the body data. action describes it in error messages.
func (a *azure) call(ctx context.Context, action string, data []byte, operation func(*container.Client) error) error {
	options := &container.ClientOptions{ClientOptions: policy.ClientOptions{
		Retry:     policy.RetryOptions{MaxRetries: -1},
		Telemetry: policy.TelemetryOptions{ApplicationID: "cnmsql"},
		Transport: roundTripper(func(req *http.Request) (*http.Response, error) {
			req = req.Clone(req.Context())
			req.Body, req.GetBody = nil, nil
			resp, err := a.exchange(req, func(resp *http.Response) *refusal { return a.refusal(action, resp) }, data)
			if err == nil && req.URL.Query().Has("comp") { // The SDK reads a listing into memory.
				resp.Body = limited(resp.Body, maxPage)
			}
			return resp, err
		}),
	}}
	client, err := a.client(a.url+"/"+a.container, options)
	if err == nil {
		err = operation(client)
	}
	if r, ok := errors.AsType[*refusal](err); ok {
		return r
	}
	switch failure, _ := errors.AsType[*protocol.Failure](err); {
	case err == nil:
		return nil
	case failure != nil:
		return failure
	case ctx.Err() != nil:
		return ctx.Err()
	}
	// The SDK's own errors quote the URL, which may hold a SAS token.
	return a.notAzure(action)
}

func (a *azure) notAzure(action string) error {
	return misconfigured("%s: %s did not respond like Azure Blob Storage; check endpoint", action, a.name)
}

func (a *azure) upload(ctx context.Context, key string, data []byte, digest [md5.Size]byte, o PutOptions) error {
	options := &blockblob.UploadOptions{TransactionalValidation: blob.TransferValidationTypeMD5(digest[:])}
	if o.Bulk && a.tier != "" {
		options.Tier = &a.tier
	}
	if o.Immutable {
		options.AccessConditions = &blob.AccessConditions{ModifiedAccessConditions: &blob.ModifiedAccessConditions{IfNoneMatch: new(azcore.ETagAny)}}
	}
	err := a.call(ctx, "writing "+key, data, func(c *container.Client) error {
		_, err := c.NewBlockBlobClient(key).Upload(ctx, streaming.NopCloser(bytes.NewReader(data)), options)
		return err
	})
	if code := refusalOf(err).code; o.Immutable && (code == "BlobAlreadyExists" || code == "ConditionNotMet") {
		return exists(key)
	}
	return err
}

func (a *azure) download(ctx context.Context, key string, r Range) (io.ReadCloser, bool, error) {
	var resp blob.DownloadStreamResponse
	err := a.call(ctx, "reading "+key, nil, func(c *container.Client) (err error) {
		resp, err = c.NewBlobClient(key).DownloadStream(ctx, &blob.DownloadStreamOptions{Range: blob.HTTPRange{Offset: r.Offset, Count: r.Length}})
		return err
	})
	return resp.Body, resp.ContentRange != nil, missingBlob(key, err)
}

// remove includes the blob's snapshots, which would otherwise prevent its deletion.
func (a *azure) remove(ctx context.Context, key string) error {
	return missingBlob(key, a.call(ctx, "deleting "+key, nil, func(c *container.Client) error {
		_, err := c.NewBlobClient(key).Delete(ctx, &blob.DeleteOptions{DeleteSnapshots: new(blob.DeleteSnapshotsOptionTypeInclude)})
		return err
	}))
}

func missingBlob(key string, err error) error {
	if r := refusalOf(err); r.status == http.StatusNotFound && r.code == "BlobNotFound" {
		return missing(key)
	}
	return err
}

func (a *azure) page(ctx context.Context, prefix string, depth Depth, token string) (objects []Object, next string, err error) {
	action := "listing /" + prefix
	var marker, name, nextMarker *string
	if token != "" {
		marker = &token
	}
	var segment container.BlobHierarchyListSegment
	err = a.call(ctx, action, nil, func(c *container.Client) error {
		if depth == Shallow {
			p, err := c.NewListBlobsHierarchyPager("/", &container.ListBlobsHierarchyOptions{
				Prefix: &prefix, Marker: marker, MaxResults: new(azurePage),
			}).NextPage(ctx)
			name, nextMarker, segment = p.ContainerName, p.NextMarker, valueOf(p.Segment)
			return err
		}
		p, err := c.NewListBlobsFlatPager(&container.ListBlobsFlatOptions{Prefix: &prefix, Marker: marker, MaxResults: new(azurePage)}).NextPage(ctx)
		name, nextMarker, segment.BlobItems = p.ContainerName, p.NextMarker, valueOf(p.Segment).BlobItems
		return err
	})
	if err != nil {
		return nil, "", err
	}
	if name == nil { // The SDK takes any XML or HTML for an empty listing.
		return nil, "", a.notAzure(action)
	}
	for _, item := range segment.BlobItems {
		// An account with a hierarchical namespace lists its directories as blobs.
		if key, p := valueOf(item.Name), valueOf(item.Properties); !strings.HasSuffix(key, "/") && valueOf(p.ResourceType) != "directory" {
			objects = append(objects, Object{Key: key, Size: valueOf(p.ContentLength), Modified: valueOf(p.LastModified)})
		}
	}
	for _, directory := range segment.BlobPrefixes {
		objects = append(objects, Object{Key: valueOf(directory.Name)})
	}
	return objects, valueOf(nextMarker), nil
}

// valueOf is the zero value for nil.
func valueOf[T any](p *T) (value T) {
	if p != nil {
		value = *p
	}
	return value
}
