package controllers

// What the operator as a whole may do on the API server, in one place; `make
// manifests` writes it to config/rbac/role.yaml.
//
// What must stay true: no verb without a call that needs it. In particular the
// operator cannot delete a Secret. It may delete a volume claim, for two things
// alone: a person has asked for an instance to be made anew, and the status as it
// is stored names that claim by its UID (controllers/topology, core.DeleteVolume);
// or it never had a volume, and is to ask for another (core.DeleteUnbound).
// It patches PVCs to expand, retain and adopt them (controllers/internal/volumes).
//
// What is only read through the caches needs list and watch; get is given where
// something is read from the API server itself. A dry-run patch, by which
// controllers/internal/reconcile/apply reads, needs patch alone.
//
// A Role can be given away only by who holds all of its rules: update of
// Clusters' status has no other use than being in the Role of an instance
// (controllers/objects). Update of Leases is in it, too, and gives one back
// whose holder has ended (controllers/topology). Update of finalizers lets an
// object be owned by a Cluster that must not go before it.
//
// Backups: schedules and the archive create and delete Backups, and a patch sets
// their finalizer. Jobs take, verify and delete backups; the Secret of a Job is
// deleted by the garbage collector. A Deployment serves a volume store.
//
// A patch of a Database or DatabaseUser sets its finalizer. Image catalogs are only read.
//
// ResourceQuotas and PersistentVolumes are read to check a Pod's replacement (controllers/internal/reconcile/preflight).
//
// +kubebuilder:rbac:groups=mysql.cnmsql.co,resources=databases;databaseusers,verbs=list;patch;watch
// +kubebuilder:rbac:groups=mysql.cnmsql.co,resources=databases/status;databaseusers/status,verbs=patch
// +kubebuilder:rbac:groups=mysql.cnmsql.co,resources=imagecatalogs;clusterimagecatalogs,verbs=list;watch
// +kubebuilder:rbac:groups=mysql.cnmsql.co,resources=backups,verbs=create;delete;get;list;patch;watch
// +kubebuilder:rbac:groups=mysql.cnmsql.co,resources=scheduledbackups,verbs=get;list;watch
// +kubebuilder:rbac:groups=mysql.cnmsql.co,resources=backups/status;scheduledbackups/status,verbs=patch
// +kubebuilder:rbac:groups=batch,resources=jobs,verbs=create;delete;get;list;patch;watch
// +kubebuilder:rbac:groups=apps,resources=deployments,verbs=create;delete;list;patch;watch
// +kubebuilder:rbac:groups=mysql.cnmsql.co,resources=clusters,verbs=get;list;patch;watch
// +kubebuilder:rbac:groups=mysql.cnmsql.co,resources=clusters/status,verbs=patch;update
// +kubebuilder:rbac:groups=mysql.cnmsql.co,resources=clusters/finalizers,verbs=update
// +kubebuilder:rbac:groups="",resources=pods,verbs=create;delete;get;list;patch;watch
// +kubebuilder:rbac:groups="",resources=persistentvolumeclaims,verbs=create;delete;get;list;patch;watch
// +kubebuilder:rbac:groups="",resources=secrets,verbs=create;get;list;patch;watch
// +kubebuilder:rbac:groups="",resources=serviceaccounts;services,verbs=create;delete;list;patch;watch
// +kubebuilder:rbac:groups=rbac.authorization.k8s.io,resources=roles;rolebindings,verbs=create;delete;list;patch;watch
// +kubebuilder:rbac:groups=coordination.k8s.io,resources=leases,verbs=create;get;list;update;watch
// +kubebuilder:rbac:groups=events.k8s.io,resources=events,verbs=create;patch
// +kubebuilder:rbac:groups=storage.k8s.io,resources=storageclasses,verbs=list
// +kubebuilder:rbac:groups="",resources=nodes,verbs=list;watch
// +kubebuilder:rbac:groups="",resources=resourcequotas,verbs=list
// +kubebuilder:rbac:groups="",resources=persistentvolumes,verbs=list
// +kubebuilder:rbac:groups=admissionregistration.k8s.io,resources=validatingadmissionpolicies;validatingadmissionpolicybindings,verbs=list
// +kubebuilder:rbac:groups=policy,resources=poddisruptionbudgets,verbs=create;delete;list;patch;watch
// +kubebuilder:rbac:groups=cert-manager.io,resources=certificates,verbs=create;delete;list;patch;watch
// +kubebuilder:rbac:groups=cert-manager.io,resources=certificates/status,verbs=patch
// +kubebuilder:rbac:groups=cert-manager.io,resources=issuers,verbs=create;list;patch;watch
