package v1alpha1

import (
	"maps"
	"testing"

	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestAServiceThatLeavesKubernetesRequiresTLS(t *testing.T) {
	type options = map[string]string
	cluster := func(s api.ManagedServices, parameters options) *api.Cluster {
		return &api.Cluster{Spec: api.ClusterSpec{Managed: &api.ManagedConfiguration{Services: &s}, MySQL: api.MySQLConfiguration{Parameters: parameters}}}
	}
	of := func(t corev1.ServiceType) api.ServiceTemplate {
		return api.ServiceTemplate{Spec: api.ServiceTemplateSpec{Type: t}}
	}
	additional := func(t corev1.ServiceType) *api.Cluster {
		return cluster(api.ManagedServices{Additional: []api.ManagedService{{Name: "more", ServiceTemplate: of(t)}}}, nil)
	}
	inside := func(parameters options) *api.Cluster { return cluster(api.ManagedServices{}, parameters) }
	exposed := func(parameters options) *api.Cluster {
		return cluster(api.ManagedServices{Template: new(of(corev1.ServiceTypeLoadBalancer))}, parameters)
	}
	on, kept := options{api.ParameterSecureTransport: "ON"}, options{api.ParameterSecureTransport: "OFF"}
	own := options{"require-secure-transport": "OFF"}
	inFile := exposed(on)
	inFile.Spec.MySQL.AdditionalConfigFiles = options{"a.cnf": "[mysqld]\nrequire_secure_transport = 0\n"}
	for name, test := range map[string]struct {
		before, after *api.Cluster
		want          options
	}{
		"inside":                  {nil, inside(nil), nil},
		"an external name":        {nil, additional(corev1.ServiceTypeExternalName), nil},
		"a load balancer":         {nil, exposed(nil), on},
		"an additional node port": {nil, additional(corev1.ServiceTypeNodePort), on},
		"exposed later":           {inside(nil), exposed(nil), on},
		"no longer exposed":       {exposed(on), inside(on), nil},
		"written":                 {nil, exposed(own), own},
		"written later":           {exposed(on), exposed(options{api.ParameterSecureTransport: "ON", "require-secure-transport": "OFF"}), own},
		"written in a file":       {exposed(on), inFile, nil},
		"no longer written":       {exposed(own), exposed(nil), on},
		"written inside":          {inside(on), inside(on), on},
		"older Cluster":           {exposed(nil), exposed(nil), nil},
		"the upgrade's write":     {exposed(nil), exposed(kept), kept},
		"replaced after that":     {exposed(kept), exposed(nil), kept},
	} {
		defaultSecureTransport(test.after, test.before)
		if got := test.after.Spec.MySQL.Parameters; !maps.Equal(got, test.want) {
			t.Errorf("%s: the parameters are %v, want %v", name, got, test.want)
		}
	}
}
