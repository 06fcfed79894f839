package validate

import (
	"maps"
	"net/netip"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apivalidation "k8s.io/apimachinery/pkg/api/validation"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/apimachinery/pkg/util/validation/field"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/mycnf"
	"cnmsql.co/operator/internal/pod/serverconfig"
)

func parameters(c *api.Cluster) field.ErrorList {
	path := spec.Child("mysql", "parameters")
	var errs field.ErrorList
	if f := c.Spec.MySQL.BinlogFormat; !slices.Contains([]string{"ROW", "MIXED", "STATEMENT"}, f) {
		errs = append(errs, field.NotSupported(spec.Child("mysql", "binlogFormat"), f, []string{"ROW", "MIXED", "STATEMENT"}))
	}
	for _, p := range target(c).Check(c.Spec.MySQL.Parameters) {
		errs = append(errs, field.Invalid(path.Key(p.Key), c.Spec.MySQL.Parameters[p.Key], p.Reason+": "+p.Remedy))
	}
	return errs
}

// parametersChange refuses changes to the parameters that the existing data was initialized with.
func parametersChange(before, after *api.Cluster) field.ErrorList {
	if !before.Established() {
		return nil
	}
	path := spec.Child("mysql", "parameters")
	var errs field.ErrorList
	for _, p := range mycnf.CheckChange(serverconfig.Input(before), serverconfig.Input(after)) {
		errs = append(errs, field.Forbidden(path.Key(p.Key), p.Reason+": "+p.Remedy))
	}
	return errs
}

func configFiles(c *api.Cluster) field.ErrorList {
	path := spec.Child("mysql", "additionalConfigFiles")
	var errs field.ErrorList
	for _, name := range slices.Sorted(maps.Keys(c.Spec.MySQL.AdditionalConfigFiles)) {
		if !strings.HasSuffix(name, ".cnf") {
			errs = append(errs, field.Invalid(path.Key(name), name, "the file name must end in .cnf: rename it"))
		}
		for _, problem := range validation.IsConfigMapKey(name) {
			errs = append(errs, field.Invalid(path.Key(name), name, problem))
		}
		for _, p := range target(c).CheckFile(name, c.Spec.MySQL.AdditionalConfigFiles[name]) {
			errs = append(errs, field.Invalid(path.Key(name), p.Key, p.Reason+": "+p.Remedy))
		}
	}
	return errs
}

// target is the server that the parameters apply to, with the version that the image's name or the catalog series
// shows.
func target(c *api.Cluster) mycnf.Target {
	server, err := wantedServer(c)
	if d := dialect(c); err != nil || server.Flavor != d.Flavor {
		server = flavor.Server{Flavor: d.Flavor}
	}
	return mycnf.Target{
		Server: server, SemiSync: c.SemiSyncEnabled(), BinlogFormat: c.Spec.MySQL.BinlogFormat, Mode: mycnf.Mode(c.Spec.Replication.Mode),
	}
}

// certificates refuses settings with which a certificate could not be issued or verified.
func certificates(c *api.Cluster) field.ErrorList {
	s := c.Spec.Certificates
	if s == nil {
		return nil
	}
	path := spec.Child("certificates")
	var errs field.ErrorList
	for _, ref := range []struct {
		name   string
		secret *corev1.LocalObjectReference
	}{
		{"serverCASecret", s.ServerCASecret},
		{"serverTLSSecret", s.ServerTLSSecret},
		{"clientCASecret", s.ClientCASecret},
		{"replicationTLSSecret", s.ReplicationTLSSecret},
	} {
		if ref.secret != nil {
			errs = append(errs, secretOfCertificate(c, path.Child(ref.name, "name"), ref.secret.Name)...)
		}
	}
	if s.ServerTLSSecret != nil && s.ServerCASecret == nil {
		errs = append(errs, field.Required(path.Child("serverCASecret"), "name the Secret with the CA of serverTLSSecret, "+
			"which replicas verify the servers with"))
	}
	if s.ReplicationTLSSecret != nil && s.ClientCASecret == nil {
		errs = append(errs, field.Required(path.Child("clientCASecret"), "name the Secret with the CA of "+
			"replicationTLSSecret, which servers verify the replicas with"))
	}
	if s.ServerTLSSecret != nil && s.IssuerRef != nil {
		errs = append(errs, field.Invalid(path.Child("issuerRef"), s.IssuerRef.Name, "serverTLSSecret and issuerRef are "+
			"mutually exclusive: set only one"))
	}
	if s.IssuerRef != nil {
		errs = append(errs, issuer(path.Child("issuerRef"), s.IssuerRef)...)
	}
	return append(errs, altNames(path.Child("serverAltDNSNames"), s.ServerAltDNSNames)...)
}

// secretOfCertificate refuses a Secret that the operator manages for this Cluster. It is not the user's, and would be
// deleted with its Certificate.
func secretOfCertificate(c *api.Cluster, path *field.Path, name string) field.ErrorList {
	if name == "" {
		return field.ErrorList{field.Required(path, "name the Secret, or remove the field")}
	}
	var errs field.ErrorList
	for _, problem := range validation.IsDNS1123Subdomain(name) {
		errs = append(errs, field.Invalid(path, name, problem))
	}
	if whose, taken := passwords(c)[name]; taken {
		errs = append(errs, field.Invalid(path, name, "is the password Secret of "+whose+": name a Secret with certificates"))
	}
	if issued(c, name) {
		errs = append(errs, field.Invalid(path, name, "is a Secret that the operator issues for this Cluster: name your "+
			"own, or remove the field"))
	}
	return errs
}

// issued reports whether a Secret of that name holds a certificate issued for the Cluster, or its trust bundle.
func issued(c *api.Cluster, secret string) bool {
	for _, suffix := range []string{"-server-tls", "-mysql-tls"} {
		if instance, cut := strings.CutSuffix(secret, suffix); cut {
			if _, ours := c.InstanceOrdinal(instance); ours {
				return true
			}
		}
	}
	return slices.Contains([]string{c.CASecretName(), c.ClientTLSSecretName(), c.ReplicationTLSSecretName(), c.SignedReplicaTLSSecretName(), c.TrustSecretName()}, secret)
}

func issuer(path *field.Path, ref *api.IssuerReference) field.ErrorList {
	var errs field.ErrorList
	if ref.Name == "" {
		errs = append(errs, field.Required(path.Child("name"), "name the issuer"))
	} else {
		for _, problem := range validation.IsDNS1123Subdomain(ref.Name) {
			errs = append(errs, field.Invalid(path.Child("name"), ref.Name, problem))
		}
	}
	if ref.Group != "" {
		for _, problem := range validation.IsDNS1123Subdomain(ref.Group) {
			errs = append(errs, field.Invalid(path.Child("group"), ref.Group, problem))
		}
	}
	if ours := ref.Group == "" || ref.Group == "cert-manager.io"; ours && !slices.Contains([]string{"", "Issuer", "ClusterIssuer"}, ref.Kind) {
		errs = append(errs, field.NotSupported(path.Child("kind"), ref.Kind, []string{"Issuer", "ClusterIssuer"}))
	}
	return errs
}

func altNames(path *field.Path, names []string) field.ErrorList {
	var errs field.ErrorList
	for i, name := range names {
		problems := validation.IsDNS1123Subdomain(name)
		if strings.HasPrefix(name, "*.") {
			problems = validation.IsWildcardDNS1123Subdomain(name)
		}
		if _, err := netip.ParseAddr(name); err == nil {
			problems = []string{"is an IP address: use a DNS name"}
		}
		for _, problem := range problems {
			errs = append(errs, field.Invalid(path.Index(i), name, problem))
		}
	}
	return errs
}

// inheritedMetadata allows the operator's own keys, because the object builders ignore them.
func inheritedMetadata(c *api.Cluster) field.ErrorList {
	var errs field.ErrorList
	if m := c.Spec.InheritedMetadata; m != nil {
		errs = append(errs, metadata(spec.Child("inheritedMetadata"), m)...)
	}
	if t := c.Spec.ServiceAccountTemplate; t != nil {
		errs = append(errs, metadata(spec.Child("serviceAccountTemplate", "metadata"), &t.Metadata)...)
	}
	return errs
}

func metadata(path *field.Path, m *api.EmbeddedMetadata) field.ErrorList {
	errs := labels(path.Child("labels"), m.Labels)
	for _, key := range slices.Sorted(maps.Keys(m.Annotations)) {
		for _, problem := range validation.IsQualifiedName(strings.ToLower(key)) {
			errs = append(errs, field.Invalid(path.Child("annotations"), key, problem))
		}
	}
	if apivalidation.ValidateAnnotationsSize(m.Annotations) != nil {
		errs = append(errs, field.TooLong(path.Child("annotations"), "", apivalidation.TotalAnnotationSizeLimitB))
	}
	return errs
}

func labels(path *field.Path, set map[string]string) field.ErrorList {
	var errs field.ErrorList
	for _, key := range slices.Sorted(maps.Keys(set)) {
		for _, problem := range validation.IsQualifiedName(key) {
			errs = append(errs, field.Invalid(path, key, problem))
		}
		for _, problem := range validation.IsValidLabelValue(set[key]) {
			errs = append(errs, field.Invalid(path.Key(key), set[key], problem))
		}
	}
	return errs
}
