package cmd

import (
	"fmt"
	"reflect"

	"k8s.io/apimachinery/pkg/util/validation"

	api "cnmsql.co/operator/api/v1alpha1"
)

// specNotes has a sentence for each difference between the specs of a recovered Cluster and its source.
type specNotes []string

func (n *specNotes) add(format string, args ...any) { *n = append(*n, fmt.Sprintf(format, args...)) }

func (n *specNotes) leftOut(path, why string) { n.add("Left out spec.%s: %s.", path, why) }

// omitField empties a field, and notes that if it was set.
func omitField[T any](n *specNotes, field *T, path, why string) {
	if value := reflect.ValueOf(field).Elem(); !value.IsZero() {
		value.SetZero()
		n.leftOut(path, why)
	}
}

// separate removes from a copy of the source's spec what the two Clusters cannot share.
func separate(c, source *api.Cluster) (n specNotes) {
	s, onlySource := &c.Spec, "it applies only to "+source.Name
	omitField(&n, &s.Description, "description", onlySource)
	omitField(&n, &s.NodeMaintenanceWindow, "nodeMaintenanceWindow", onlySource)
	omitField(&n, &s.ExternalClusters, "externalClusters", "the new Cluster needs only the store of "+source.Name)
	omitField(&n, &s.Replica, "replica", "the new Cluster follows no source")
	omitField(&n, &s.Replication.ServerIDBase, "replication.serverIDBase", onlySource)
	if s.Certificates != nil {
		omitField(&n, &s.Certificates.ServerTLSSecret, "certificates.serverTLSSecret",
			"it names the instances of "+source.Name+". Set another, unless serverCASecret has the CA's key")
	}
	if p := s.FailoverPolicy; p != nil {
		omitField(&n, &p.PreferredPrimary, "failoverPolicy.preferredPrimary", onlySource)
		omitField(&n, &p.NeverPromote, "failoverPolicy.neverPromote", onlySource)
	}
	if g := s.Replication.GroupReplication; g != nil {
		omitField(&n, &g.GroupName, "replication.groupReplication.groupName", "two groups would give different transactions the same GTIDs")
	}
	n.separateVolumes("storage", &s.Storage)
	n.separateVolumes("binlogStorage", s.BinlogStorage)
	n.separateRoles(c, source)
	n.separateServices(c, source)
	return n
}

func (n *specNotes) separateVolumes(path string, storage *api.StorageConfiguration) {
	if storage == nil || storage.PVCTemplate == nil {
		return
	}
	const why = "a recovery needs new, empty volumes"
	t := storage.PVCTemplate
	omitField(n, &t.VolumeName, path+".pvcTemplate.volumeName", why)
	omitField(n, &t.DataSource, path+".pvcTemplate.dataSource", why)
	omitField(n, &t.DataSourceRef, path+".pvcTemplate.dataSourceRef", why)
}

// separateRoles keeps the managed roles with the source's passwords. Generated ones would lock the applications out.
func (n *specNotes) separateRoles(c, source *api.Cluster) {
	if len(c.ManagedRoles()) == 0 {
		return
	}
	kept := []api.ManagedRole{}
	for _, role := range c.ManagedRoles() {
		if role.Ensure == api.EnsureAbsent {
			n.leftOut("managed.roles["+role.StatusKey()+"]", "it would drop a recovered account")
			continue
		}
		for i := range role.Privileges {
			if g := &role.Privileges[i]; g.Target() == "" {
				g.On = "*.*" // what it means in the source; a new Cluster must spell it out
			}
		}
		if role.PasswordSecret == nil && !keepsPassword(source, &role) {
			role.PasswordSecret = new(source.RolePassword(&role))
			n.add("The role %s keeps its password in the Secret %s. Name a copy in passwordSecret before you delete %s.",
				role.StatusKey(), role.PasswordSecret.Name, source.Name)
		}
		kept = append(kept, role)
	}
	c.Spec.Managed.Roles = &kept
}

// separateServices keeps the Services, but only inside Kubernetes. A template goes as a whole: an annotation may claim the
// source's DNS name or address, and a load balancer without its annotations may be public.
func (n *specNotes) separateServices(c, source *api.Cluster) {
	if c.Spec.Managed == nil || c.Spec.Managed.Services == nil {
		return
	}
	s, why := c.Spec.Managed.Services, "its type or annotations could expose the new Cluster, or take over an address of "+source.Name
	if c.UsesLease() && s.InstanceServices == api.InstanceServiceClusterIP {
		s.InstanceServices = "" // the default, which must follow replication.mode if the user edits the manifest
	}
	if t := s.Template; t != nil && mayExpose(t.Metadata, t.Spec) {
		omitField(n, &s.Template, "managed.services.template", why)
	}
	var kept []api.ManagedService
	for _, more := range s.Additional {
		path := "managed.services.additional[" + more.Name + "]"
		switch {
		case more.SelectorType == api.ServiceNeverPromote:
			n.leftOut(path, "it needs failoverPolicy.neverPromote")
			continue
		case len(c.ServiceName(more.Name)) > validation.DNS1035LabelMaxLength:
			n.leftOut(path, "the name "+c.ServiceName(more.Name)+" is too long")
			continue
		case mayExpose(more.ServiceTemplate.Metadata, source.SpecOf(more)):
			omitField(n, &more.ServiceTemplate, path+".serviceTemplate", why)
		}
		kept = append(kept, more)
	}
	s.Additional = kept
}

func mayExpose(metadata api.EmbeddedMetadata, spec api.ServiceTemplateSpec) bool {
	return len(metadata.Annotations) > 0 || api.LeavesKubernetes(spec.Type)
}

// scaleTo sets the number of instances, and adapts the fields that would not be valid with it.
func scaleTo(c *api.Cluster, instances int32) (n specNotes) {
	s, hadSemiSync := &c.Spec, c.Resolved().SemiSyncEnabled()
	if instances == s.Instances {
		return nil
	}
	s.Instances = instances
	lower := func(name string, count *int32) {
		if *count >= instances {
			*count = instances - 1
			n.add("Lowered spec.%s to %d, the number of replicas.", name, *count)
		}
	}
	lower("minSyncReplicas", &s.MinSyncReplicas)
	lower("maxSyncReplicas", &s.MaxSyncReplicas)
	if instances > 1 && c.UsesLease() && !c.LeaseEnabled() {
		omitField(&n, &s.EnablePrimaryLease, "enablePrimaryLease", "several instances need the lease")
	}
	if hadSemiSync && !c.Resolved().SemiSyncEnabled() {
		s.MySQL.SemiSync = nil
		n.add("Semi-sync is off with --instances %d.", instances)
		if p := s.FailoverPolicy; p != nil && p.Fencing == api.FencingAcknowledgements {
			omitField(&n, &p.Fencing, "failoverPolicy.fencing", "it needs semi-sync")
		}
	}
	return n
}
