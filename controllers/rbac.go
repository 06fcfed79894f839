package controllers

// These markers are all of the operator's permissions, except config/operator/namespace_teardown.yaml.
// `make manifests` writes them to config/rbac/role.yaml.
//
// Grant no verb without a call that needs it. The operator deletes a PVC in
// these cases. A re-clone, requested or automatic, or a move to other volumes names its UID in the stored status
// (controllers/topology, plan.DeleteVolume). The PVC was never bound, and must request another volume
// (plan.DeleteUnbound). Or a recovery needs a volume from a snapshot, and the Cluster has never had a primary
// (controllers/backup/archive). It patches PVCs to expand, retain and adopt them (controllers/volumes).
//
// The operator deletes the generated Secret of a dropped account (controllers/accounts/declared), and no Lease or
// Issuer. It changes the owners of all three, for which the admission plugin
// OwnerReferencesPermissionEnforcement requires delete. Only a reference to a Cluster may set blockOwnerDeletion.
//
// A kind that is read only through the caches needs list and watch. Direct reads from the API server need get.
// controllers/runtime/apply reads with a dry-run patch, which needs only patch.
//
// The operator can grant a Role only if it holds all of its rules. It has update on the Clusters' status only because
// the instances' Role does (controllers/objects). That Role also has update on Leases, which the operator uses to
// release a Lease whose holder has exited (controllers/topology). Update on finalizers lets it set owner references
// that block the deletion of a Cluster.
//
// The schedule and archive reconcilers create and delete Backups, and a patch sets their finalizer. Jobs take, verify
// and delete backups; the garbage collector deletes a Job's Secret. A Deployment serves a volume store.
//
// A patch of a Database, DatabaseUser or Restore sets its finalizer. Image catalogs are only read.
//
// The webhooks ask what an object's author may read (webhooks/v1alpha1), and fit a default CPU request to
// the LimitRanges.
//
// ResourceQuotas and PersistentVolumes are read to check a Pod's replacement
// (controllers/runtime/preflight).
//
// +kubebuilder:rbac:groups=mysql.cnmsql.co,resources=databases;databaseusers,verbs=list;patch;watch
// +kubebuilder:rbac:groups=mysql.cnmsql.co,resources=databases/status;databaseusers/status,verbs=patch
// +kubebuilder:rbac:groups=mysql.cnmsql.co,resources=imagecatalogs;clusterimagecatalogs,verbs=list;watch
// +kubebuilder:rbac:groups=mysql.cnmsql.co,resources=backups,verbs=create;delete;get;list;patch;watch
// +kubebuilder:rbac:groups=mysql.cnmsql.co,resources=scheduledbackups,verbs=get;list;watch;create;patch;delete
// +kubebuilder:rbac:groups=mysql.cnmsql.co,resources=backups/status;scheduledbackups/status,verbs=patch
// +kubebuilder:rbac:groups=mysql.cnmsql.co,resources=restores,verbs=list;patch;watch
// +kubebuilder:rbac:groups=mysql.cnmsql.co,resources=restores/status,verbs=patch
// +kubebuilder:rbac:groups=batch,resources=jobs,verbs=create;delete;get;list;patch;watch
// +kubebuilder:rbac:groups=apps,resources=deployments,verbs=create;delete;list;patch;watch
// +kubebuilder:rbac:groups=mysql.cnmsql.co,resources=clusters,verbs=get;list;patch;watch
// +kubebuilder:rbac:groups=mysql.cnmsql.co,resources=clusters/status,verbs=patch;update
// +kubebuilder:rbac:groups=mysql.cnmsql.co,resources=clusters/finalizers,verbs=update
// +kubebuilder:rbac:groups="",resources=pods,verbs=create;delete;get;list;patch;watch
// +kubebuilder:rbac:groups="",resources=pods/resize,verbs=patch
// +kubebuilder:rbac:groups="",resources=persistentvolumeclaims,verbs=create;delete;get;list;patch;watch
// +kubebuilder:rbac:groups="",resources=secrets,verbs=create;delete;get;list;patch;watch
// +kubebuilder:rbac:groups="",resources=serviceaccounts;services,verbs=create;delete;list;patch;watch
// +kubebuilder:rbac:groups=rbac.authorization.k8s.io,resources=roles;rolebindings,verbs=create;delete;list;patch;watch
// +kubebuilder:rbac:groups=coordination.k8s.io,resources=leases,verbs=create;delete;get;list;update;watch
// +kubebuilder:rbac:groups=events.k8s.io,resources=events,verbs=create;patch
// +kubebuilder:rbac:groups=storage.k8s.io,resources=storageclasses,verbs=list
// +kubebuilder:rbac:groups="",resources=nodes,verbs=list;watch
// +kubebuilder:rbac:groups="",resources=limitranges;resourcequotas,verbs=list
// +kubebuilder:rbac:groups="",resources=persistentvolumes,verbs=list
// +kubebuilder:rbac:groups=admissionregistration.k8s.io,resources=validatingadmissionpolicies;validatingadmissionpolicybindings,verbs=list
// +kubebuilder:rbac:groups=authorization.k8s.io,resources=localsubjectaccessreviews,verbs=create
// +kubebuilder:rbac:groups=policy,resources=poddisruptionbudgets,verbs=create;delete;list;patch;watch
// +kubebuilder:rbac:groups=cert-manager.io,resources=certificates,verbs=create;delete;list;patch;watch
// +kubebuilder:rbac:groups=cert-manager.io,resources=certificates/status,verbs=patch
// +kubebuilder:rbac:groups=cert-manager.io,resources=issuers,verbs=create;delete;list;patch;watch
