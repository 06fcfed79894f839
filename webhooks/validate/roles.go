package validate

import (
	"slices"

	"k8s.io/apimachinery/pkg/util/validation/field"

	api "cnmsql.co/operator/api/v1alpha1"
)

func managedRoles(c *api.Cluster) field.ErrorList { return slices.Concat(Roles(c)...) }

// implicitGlobalGrants refuses a role's grant without a target, which would apply to *.*.
func implicitGlobalGrants(c *api.Cluster) field.ErrorList {
	return RolesExposure(c).Implicit
}
