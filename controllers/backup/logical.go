package backup

import (
	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

// dumped is what a logical Backup dumps; nil for any other.
func dumped(b *api.Backup) *protocol.DatabaseSelection {
	if !b.IsLogical() {
		return nil
	}
	selection := &protocol.DatabaseSelection{}
	if b.Spec.Logical != nil {
		for _, name := range b.Spec.Logical.Databases {
			selection.Databases = append(selection.Databases, string(name))
		}
	}
	return selection
}
