package scale

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// life is the state of one case.
type life struct {
	*bench
	benchCase benchCase
	// name is the present Cluster's, which a recovery changes.
	name  string
	store *store
	// account is the application's. app and root are connected to the primary's Service.
	account   *framework.Database
	app, root *sql.DB
	client    application
	idle      []*sql.Conn
	// backupID is the latest backup. It is empty until the Cluster has a store.
	backupID string
}

func key(name string) client.ObjectKey { return client.ObjectKey{Namespace: namespace, Name: name} }

// prepareLab connects to the lab, and installs what it lacks.
func (b *bench) prepareLab(ctx context.Context, lab framework.Lab) (err error) {
	if b.e, err = framework.Open(ctx, lab, b.bin); err != nil {
		return err
	}
	if b.network, err = lab.Network(); err != nil {
		return err
	}
	if b.archive != "" {
		if err := b.e.Install(ctx, b.archive); err != nil {
			return fmt.Errorf("installing the operator: %w", err)
		}
	}
	err = b.e.Client.Get(ctx, client.ObjectKey{Name: framework.CSIStorageClass}, &storagev1.StorageClass{})
	if apierrors.IsNotFound(err) {
		err = lab.InstallCSI(ctx)
	}
	return errors.Join(err, b.e.LoadServer(ctx, b.flavor))
}

// cluster returns the manifest. Only the volume depends on the size: it has space for the baseline's copy.
func (l *life) cluster(count int32) *api.Cluster {
	const bytesPerTable = 160 << 10
	data := l.benchCase.of(rows) + l.benchCase.of(tables)*bytesPerTable + 2*l.benchCase.of(burst)
	parameters := map[string]string{"innodb_buffer_pool_size": "256M"}
	if n := l.benchCase.of(sessions); n > 0 {
		parameters["max_connections"] = fmt.Sprint(n + 200)
	}
	return framework.OnCSI(&api.Cluster{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: l.name},
		Spec: api.ClusterSpec{
			Profile: api.ProfileProduction, Instances: count, Flavor: l.flavor.Name, ImageName: l.flavor.Image,
			VolumeRetention: api.VolumesDelete, EnableSuperuserAccess: true, MySQL: api.MySQLConfiguration{Parameters: parameters},
			Resources: corev1.ResourceRequirements{Limits: corev1.ResourceList{corev1.ResourceMemory: resource.MustParse("3Gi")}},
		},
	}, int64(8+3*data/gibibyte))
}

// create starts one instance, on a volume that is not throttled yet.
func (l *life) create(ctx context.Context, _ figures) (err error) {
	l.monitor.throttle(diskLimit{})
	if err := l.e.Client.Create(ctx, l.cluster(1)); err != nil {
		return err
	}
	if err := l.awaitReady(ctx); err != nil {
		return err
	}
	if l.account, err = l.e.Database(ctx, key(l.name)); err != nil {
		return err
	}
	l.account.Patience = l.limit
	password, err := l.rootPassword(ctx)
	if err != nil {
		return err
	}
	if l.root, err = l.connect(ctx, l.account.Login("root", password, "app")); err != nil {
		return err
	}
	l.root.SetMaxIdleConns(0) // no session's settings are reused
	l.app, err = l.connect(ctx, l.account)
	return err
}

func (l *life) rootPassword(ctx context.Context) (string, error) {
	s := &corev1.Secret{}
	err := l.e.Client.Get(ctx, key(l.name+"-root"), s)
	return string(s.Data["password"]), err
}

// connect opens the primary's Service, and waits until the account can log in.
func (l *life) connect(ctx context.Context, account *framework.Database) (*sql.DB, error) {
	s := &corev1.Service{}
	if err := l.retry(ctx, "the Service", func(ctx context.Context) error { return l.e.Client.Get(ctx, key(l.name+"-rw"), s) }); err != nil {
		return nil, err
	}
	db, err := account.At(l.network, s.Spec.ClusterIP).Service("rw")
	if err != nil {
		return nil, err
	}
	return db, l.retry(ctx, "a login", db.PingContext)
}

// retry calls try until it succeeds. Its error has the last failure.
func (l *life) retry(ctx context.Context, what string, try func(context.Context) error) error {
	var last error
	err := framework.Await(ctx, what, l.limit, func(ctx context.Context) (bool, string, error) {
		err := try(ctx)
		if ctx.Err() == nil {
			last = err
		}
		return err == nil, "", err
	})
	if err != nil {
		return errors.Join(err, last)
	}
	return nil
}

func (l *life) awaitReady(ctx context.Context) error {
	last := ""
	if err := l.e.AwaitReady(ctx, key(l.name), l.limit, func(now string) { last = now }); err != nil {
		return fmt.Errorf("%w; it is %s", err, last)
	}
	return nil
}

func (l *life) setSpec(ctx context.Context, field string, value any) error {
	patch, err := json.Marshal(map[string]any{"spec": map[string]any{field: value}})
	if err != nil {
		return err
	}
	return l.e.Client.Patch(ctx, l.cluster(1), client.RawPatch(client.Merge.Type(), patch))
}

// plugin runs a verb of the plugin, and waits for its result.
func (l *life) plugin(ctx context.Context, args ...string) error {
	_, err := l.e.Plugin(ctx, namespace, append(args, "--wait", "--timeout", l.limit.String())...)
	return err
}

// roles returns the primary and the last replica. Without a replica, it returns the primary twice.
func (l *life) roles(ctx context.Context) (primary, replica string, err error) {
	c, err := l.e.Cluster(ctx, key(l.name))
	if err != nil {
		return "", "", err
	}
	primary = c.Status.CurrentPrimary
	for _, name := range slices.Backward(c.Status.InstanceNames) {
		if name != primary {
			return primary, name, nil
		}
	}
	return primary, primary, nil
}

func (l *life) disconnect() {
	l.client.stop()
	l.closeSessions()
	for _, db := range []*sql.DB{l.app, l.root} {
		if db != nil {
			db.Close()
		}
	}
}

// close frees the case's volumes and backups.
func (l *life) close(ctx context.Context) error {
	l.disconnect()
	l.monitor.throttle(diskLimit{})
	err := l.e.DeleteNamespace(ctx, namespace)
	if l.store != nil {
		err = errors.Join(err, l.store.close(ctx))
	}
	return err
}
