package archive

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/backup/bootstrap"
	"cnmsql.co/operator/controllers/backup/stores"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/runtime/apply"
	"cnmsql.co/operator/internal/protocol"
)

const fieldBackup = "spec.backup"

// file is one key of the store Secret.
type file struct {
	key    string
	server objects.StoreServer
	// content is nil if the key is not needed, or if err is set. served reports whether it refers to the server.
	content any
	served  bool
	err     error
	problem **problem
	// store is the Cluster's own, once it is resolved. continues is set if a recovery reads the Cluster's name in that store.
	store     *protocol.Store
	continues bool
}

// syncStores writes the store Secret and runs the servers that it refers to. It sets storeProblem and sourceProblem.
func (p *pass) syncStores(ctx context.Context) error {
	files := []file{p.archiveFile(ctx), p.recoveryFile(ctx)}
	writeErr := p.writeSecret(ctx, append(files, p.vacancyFile(files[0], files[1])))
	var failed error
	for _, f := range files {
		err := f.err
		if err == nil && f.content != nil {
			err = writeErr
		}
		var retry error
		*f.problem, retry = classify(err)
		failed = errors.Join(failed, retry)
		// While the last good content is kept, so is the server that it may refer to.
		if f.err == nil && writeErr == nil && !f.served {
			failed = errors.Join(failed, p.removeServer(ctx, f.server))
		}
	}
	_, retry := classify(writeErr)
	return errors.Join(failed, retry)
}

// classify turns an error into a problem to report. It also returns the error if only a retry can resolve it.
func classify(err error) (*problem, error) {
	if err == nil {
		return nil, nil
	}
	if p, ok := errors.AsType[*problem](err); ok {
		return p, nil
	}
	if _, ok := errors.AsType[*bootstrap.UnfinishedError](err); ok {
		return waiting("%s", err), nil
	}
	if f, ok := errors.AsType[*protocol.Failure](err); ok {
		return &problem{string(f.Cause), err.Error()}, nil
	}
	if _, ok := errors.AsType[*apply.ForeignError](err); ok {
		return &problem{api.ReasonForeignObject, err.Error()}, nil
	}
	if apierrors.IsForbidden(err) || apierrors.IsInvalid(err) {
		return &problem{api.ReasonApplyFailed, apply.FailedMessage(err)}, err
	}
	return waiting("%s", err), err
}

func (p *pass) archiveFile(ctx context.Context) file {
	c := p.cluster
	f := file{key: protocol.ArchiveFile, server: objects.BackupStoreServer, problem: &p.storeProblem}
	if !c.BackupStore().IsSet() {
		return f
	}
	if f.err = p.listSnapshots(ctx); f.err != nil {
		return f
	}
	store, err := p.reach(ctx, fieldBackup, c.BackupStore(), f.server)
	if f.err = err; err != nil {
		return f
	}
	if f.store = &store; parentKnown(p.facts, p.next) {
		f.content, f.served = p.destination(store), store.Server != nil
	} else {
		f.err = waiting("waiting for the recovery to complete")
	}
	return f
}

// vacancyFile is the request to check a new Cluster's own store. The first instance waits for it, so it is left out while
// that store or the source of a recovery is not resolved.
func (p *pass) vacancyFile(own, source file) file {
	f := file{key: protocol.VacancyFile}
	if p.cluster.NeedsVacantStore() && own.store != nil && (source.err == nil || !bootstrap.Recovering(p.cluster)) {
		f.content = protocol.Vacancy{Store: *own.store, Continues: source.continues, Generation: p.cluster.Generation}
	}
	return f
}

// destination takes the parent archive from the status that is about to be written.
func (p *pass) destination(s protocol.Store) protocol.Destination {
	d := stores.Destination(p.cluster, s)
	d.Snapshots = stores.SnapshotNames(p.snapshots)
	if r := p.next.Recovery; r != nil {
		d.Parent, d.ParentEnd, d.ParentBackup = r.ArchiveID, r.EndGTID, r.BackupID
	}
	return d
}

func (p *pass) recoveryFile(ctx context.Context) file {
	f := file{key: protocol.RecoveryFile, server: objects.SourceStoreServer, problem: &p.sourceProblem}
	if source := bootstrap.SourceOf(p.cluster); source != nil {
		return p.bootstrapFile(ctx, f, source)
	}
	return p.followedFile(ctx, f)
}

// reach resolves a store as instances reach it: a volume through its server.
func (p *pass) reach(ctx context.Context, field string, s api.Store, server objects.StoreServer) (protocol.Store, error) {
	store, err := stores.Resolve(ctx, p.Live, p.cluster.Namespace, field, s)
	if err != nil || store.Directory == "" {
		return store, err
	}
	store.Directory = ""
	store.Server, err = p.serve(ctx, server, field, s.VolumeStore.ClaimName)
	return store, err
}

// writeSecret keeps the present content of each file that has an error.
func (p *pass) writeSecret(ctx context.Context, files []file) error {
	c := p.cluster
	var reader client.Reader = p.Client
	if files[0].err != nil || files[1].err != nil {
		reader = p.Live // a stale copy would bring back older content
	}
	present := &corev1.Secret{}
	if err := reader.Get(ctx, client.ObjectKey{Namespace: c.Namespace, Name: c.StoreSecretName()}, present); client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("reading Secret %s: %w", c.StoreSecretName(), err)
	}
	ours := metav1.IsControlledBy(present, c)
	data := map[string][]byte{}
	for _, f := range files {
		if f.content != nil {
			raw, err := json.Marshal(f.content)
			if err != nil {
				return fmt.Errorf("encoding %s: %w", f.key, err)
			}
			data[f.key] = raw
		} else if f.err != nil && ours && len(present.Data[f.key]) > 0 {
			data[f.key] = present.Data[f.key]
		}
	}
	if len(data) == 0 && !ours {
		return nil
	}
	if _, err := apply.Apply(ctx, p.Client, Manager, c, objects.StoreSecret(c, data)); err != nil {
		return err
	}
	return p.refreshMounts(ctx, digest(c.UID, data[protocol.ArchiveFile], slices.Concat(data[protocol.RecoveryFile], data[protocol.VacancyFile])))
}

// refreshMounts annotates the Pods once for each content: a kubelet refreshes the mounts of a changed Pod at once, and
// otherwise within a minute.
func (p *pass) refreshMounts(ctx context.Context, content string) error {
	var failed error
	for _, instance := range p.cluster.Status.InstanceNames {
		pod := &corev1.Pod{}
		err := p.Client.Get(ctx, client.ObjectKey{Namespace: p.cluster.Namespace, Name: instance}, pod)
		if err == nil && pod.DeletionTimestamp == nil && pod.Annotations[api.AnnotationStore] != content {
			patch := client.MergeFrom(pod.DeepCopy())
			metav1.SetMetaDataAnnotation(&pod.ObjectMeta, api.AnnotationStore, content)
			err = p.Client.Patch(ctx, pod, patch, client.FieldOwner(Manager))
		}
		if client.IgnoreNotFound(err) != nil {
			failed = errors.Join(failed, fmt.Errorf("annotating Pod %s: %w", instance, err))
		}
	}
	return failed
}
