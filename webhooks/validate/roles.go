package validate

import (
	"slices"

	"k8s.io/apimachinery/pkg/util/validation/field"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/webhooks/validate/accountspec"
)

func managedRoles(c *api.Cluster) field.ErrorList { return slices.Concat(accountspec.Roles(c)...) }
