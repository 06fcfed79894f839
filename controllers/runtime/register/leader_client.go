package register

import (
	"context"

	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// confirmed runs a write once the Gate has confirmed the lease.
func (g *Gate) confirmed(ctx context.Context, write func() error) error {
	if err := g.Confirm(ctx); err != nil {
		return err
	}
	return write()
}

// gatedClient confirms the lease before every write.
type gatedClient struct {
	client.Client
	gate *Gate
}

// Create implements client.Writer.
func (c gatedClient) Create(ctx context.Context, o client.Object, opts ...client.CreateOption) error {
	return c.gate.confirmed(ctx, func() error { return c.Client.Create(ctx, o, opts...) })
}

// Update implements client.Writer.
func (c gatedClient) Update(ctx context.Context, o client.Object, opts ...client.UpdateOption) error {
	return c.gate.confirmed(ctx, func() error { return c.Client.Update(ctx, o, opts...) })
}

// Patch implements client.Writer.
func (c gatedClient) Patch(ctx context.Context, o client.Object, patch client.Patch, opts ...client.PatchOption) error {
	return c.gate.confirmed(ctx, func() error { return c.Client.Patch(ctx, o, patch, opts...) })
}

// Apply implements client.Writer.
func (c gatedClient) Apply(ctx context.Context, o runtime.ApplyConfiguration, opts ...client.ApplyOption) error {
	return c.gate.confirmed(ctx, func() error { return c.Client.Apply(ctx, o, opts...) })
}

// Delete implements client.Writer.
func (c gatedClient) Delete(ctx context.Context, o client.Object, opts ...client.DeleteOption) error {
	return c.gate.confirmed(ctx, func() error { return c.Client.Delete(ctx, o, opts...) })
}

// DeleteAllOf implements client.Writer.
func (c gatedClient) DeleteAllOf(ctx context.Context, o client.Object, opts ...client.DeleteAllOfOption) error {
	return c.gate.confirmed(ctx, func() error { return c.Client.DeleteAllOf(ctx, o, opts...) })
}

// Status implements client.StatusClient.
func (c gatedClient) Status() client.SubResourceWriter { return c.SubResource("status") }

// SubResource implements client.SubResourceClientConstructor.
func (c gatedClient) SubResource(name string) client.SubResourceClient {
	return gatedSubResource{SubResourceClient: c.Client.SubResource(name), gate: c.gate}
}

type gatedSubResource struct {
	client.SubResourceClient
	gate *Gate
}

// Create implements client.SubResourceWriter.
func (c gatedSubResource) Create(ctx context.Context, o, sub client.Object, opts ...client.SubResourceCreateOption) error {
	return c.gate.confirmed(ctx, func() error { return c.SubResourceClient.Create(ctx, o, sub, opts...) })
}

// Update implements client.SubResourceWriter.
func (c gatedSubResource) Update(ctx context.Context, o client.Object, opts ...client.SubResourceUpdateOption) error {
	return c.gate.confirmed(ctx, func() error { return c.SubResourceClient.Update(ctx, o, opts...) })
}

// Patch implements client.SubResourceWriter.
func (c gatedSubResource) Patch(ctx context.Context, o client.Object, patch client.Patch, opts ...client.SubResourcePatchOption) error {
	return c.gate.confirmed(ctx, func() error { return c.SubResourceClient.Patch(ctx, o, patch, opts...) })
}

// Apply implements client.SubResourceWriter.
func (c gatedSubResource) Apply(ctx context.Context, o runtime.ApplyConfiguration, opts ...client.SubResourceApplyOption) error {
	return c.gate.confirmed(ctx, func() error { return c.SubResourceClient.Apply(ctx, o, opts...) })
}
