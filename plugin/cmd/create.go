package cmd

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/yaml"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/pod/podlayout"
	"cnmsql.co/operator/webhooks/validate"
)

func clusterCommand(o Options) *cobra.Command {
	return group(&cobra.Command{Use: "cluster", Short: "Generate a Cluster manifest"}, clusterCreateCommand(o), clusterExpandCommand(o))
}

func clusterCreateCommand(o Options) *cobra.Command {
	s := scaffold{}
	cmd := &cobra.Command{
		Use:   "create NAME",
		Short: "Print the manifest of a new Cluster",
		Long: "Print a validated manifest for a new Cluster. Nothing is created: save or edit the output and pass it to kubectl apply. " +
			"The manifest sets spec.profile: production, which needs a node for each instance. With --sync 0 it has neither the profile nor semi-sync.",
		Example: "  kubectl cnmsql cluster create shop > shop.yaml\n" +
			"  kubectl cnmsql cluster create shop --instances 5 --sync 2 --storage 100Gi --memory 8Gi | kubectl apply -f -",
		Args:              arguments(1, 1),
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := s.cluster(args[0])
			if err != nil {
				return err
			}
			if f := cmd.Flags().Lookup("namespace"); f != nil && f.Changed {
				c.Namespace = f.Value.String()
			}
			text, err := manifest(c)
			if err != nil {
				return err
			}
			_, err = o.dataOut().Write(text)
			return err
		},
	}
	f := cmd.Flags()
	f.Int32Var(&s.instances, "instances", 3, "number of instances, including the primary")
	f.StringVar(&s.flavor, "flavor", "", "database server: mysql or mariadb (default: mysql)")
	f.StringVar(&s.mode, "mode", "", "replication mode: async or groupReplication (default: async)")
	f.StringVar(&s.image, "image", "", "server image (default: "+api.DefaultImageName+", or "+api.DefaultMariaDBImageName+" for --flavor mariadb)")
	f.StringVar(&s.storage, "storage", "10Gi", "size of each volume")
	f.StringVar(&s.class, "storage-class", "", "StorageClass of the volumes (default: the default StorageClass)")
	f.Int32Var(&s.sync, "sync", -1, "replicas that must acknowledge each commit; 0 disables semi-sync (default: 1 with async replicas)")
	f.BoolVar(&s.required, "required", false, "block commits while too few replicas acknowledge (the profile does that with three instances)")
	f.StringVar(&s.database, "database", "", "application database (default: app)")
	f.StringVar(&s.owner, "owner", "", "application account (default: the database name)")
	f.StringVar(&s.cpu, "cpu", "", "CPU request per instance, such as 2 or 500m")
	f.StringVar(&s.memory, "memory", "", "memory request and limit per instance, such as 4Gi (default: 2Gi with the profile)")
	return cmd
}

// scaffold holds the requested settings.
type scaffold struct {
	instances, sync                                     int32
	image, storage, class, database, owner, cpu, memory string
	flavor, mode                                        string
	required                                            bool
}

// cluster builds the requested Cluster, if admission would accept it.
func (s scaffold) cluster(name string) (*api.Cluster, error) {
	if _, err := flavor.DialectOf(flavor.Flavor(s.flavor)); err != nil {
		return nil, fmt.Errorf("--flavor: %w", err)
	}
	if s.instances < 1 {
		return nil, fmt.Errorf("--instances %d: must be at least 1", s.instances)
	}
	if s.sync > s.instances-1 {
		return nil, fmt.Errorf("--sync %d: with --instances %d the maximum is %d; lower --sync or raise --instances",
			s.sync, s.instances, s.instances-1)
	}
	c := &api.Cluster{
		TypeMeta:   metav1.TypeMeta{APIVersion: api.GroupVersion.String(), Kind: "Cluster"},
		ObjectMeta: metav1.ObjectMeta{Name: name},
		Spec:       api.ClusterSpec{Instances: s.instances, ImageName: s.image, Flavor: api.Flavor(s.flavor)},
	}
	if s.image == "" {
		defaulted := c.DeepCopy()
		defaulted.DefaultStored(nil)
		c.Spec.ImageName = defaulted.Spec.ImageName
	}
	if s.sync != 0 {
		c.Spec.Profile, s.memory = api.ProfileProduction, cmp.Or(s.memory, "2Gi")
	}
	if err := s.replication(c); err != nil {
		return nil, err
	}
	if s.class != "" {
		c.Spec.Storage.StorageClass = &s.class
	}
	if s.database != "" || s.owner != "" {
		c.Spec.Bootstrap = &api.BootstrapConfiguration{InitDB: &api.InitDBConfiguration{Database: s.database, Owner: s.owner}}
	}
	if err := s.quantities(c); err != nil {
		return nil, err
	}
	if errs := validate.Create(c); len(errs) > 0 {
		return nil, fmt.Errorf("the Cluster is invalid: %w", errs.ToAggregate())
	}
	return c, nil
}

func (s scaffold) replication(c *api.Cluster) error {
	c.Spec.Replication.Mode = api.ReplicationMode(s.mode)
	switch {
	case c.UsesGroup() && (s.sync > 0 || s.required):
		return errors.New("--sync and --required configure semi-sync, which Group Replication does not use: omit them")
	case c.UsesGroup():
		return nil
	case !c.UsesLease():
		return fmt.Errorf("--mode %s: expected async or groupReplication", s.mode)
	case s.required && (s.sync == 0 || s.instances == 1):
		return errors.New("--required needs semi-sync: use at least 2 instances and --sync 1 or more, or omit --required")
	case s.sync == 0:
		c.Spec.MySQL.SemiSync = &api.SemiSyncConfiguration{Enabled: new(false)}
	case s.sync > 1, s.instances == 2 && (s.sync == 1 || s.required):
		// The profile alone waits for one acknowledgement, and with two instances lets the primary go on without it.
		c.Spec.MinSyncReplicas = max(s.sync, 1)
	}
	return nil
}

func (s scaffold) quantities(c *api.Cluster) error {
	parse := func(flag, text string, into func(resource.Quantity)) error {
		if text == "" {
			return nil
		}
		q, err := podlayout.ParseQuantity(text)
		if err != nil {
			return fmt.Errorf("--%s %s: expected a quantity, such as 500m, 4Gi or 2", flag, text)
		}
		into(q)
		return nil
	}
	requests, limits := corev1.ResourceList{}, corev1.ResourceList{}
	for _, err := range []error{
		parse("storage", s.storage, func(q resource.Quantity) { c.Spec.Storage.Size = q }),
		parse("cpu", s.cpu, func(q resource.Quantity) { requests[corev1.ResourceCPU] = q }),
		parse("memory", s.memory, func(q resource.Quantity) { limits[corev1.ResourceMemory] = q }),
	} {
		if err != nil {
			return err
		}
	}
	if len(requests) > 0 {
		c.Spec.Resources.Requests = requests
	}
	if len(limits) > 0 {
		c.Spec.Resources.Limits = limits
	}
	return nil
}

// manifest encodes a Cluster as a user would write it, without empty fields.
func manifest(c runtime.Object) ([]byte, error) {
	all, err := runtime.DefaultUnstructuredConverter.ToUnstructured(c)
	if err != nil {
		return nil, fmt.Errorf("encoding the manifest: %w", err)
	}
	delete(all, "status")
	prune(all)
	raw, err := yaml.Marshal(all)
	if err != nil {
		return nil, fmt.Errorf("encoding the manifest: %w", err)
	}
	return raw, nil
}

// prune removes empty values.
func prune(object map[string]any) {
	for key, value := range object {
		inner, is := value.(map[string]any)
		if is {
			prune(inner)
		}
		if value == nil || is && len(inner) == 0 {
			delete(object, key)
		}
	}
}
