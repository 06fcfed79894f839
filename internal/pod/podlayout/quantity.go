package podlayout

import (
	"errors"
	"regexp"

	"k8s.io/apimachinery/pkg/api/resource"
)

// This file reads Kubernetes quantities from users. The library takes seconds to evaluate 1e-10000000.

const maxLength = 64

var longExponent = regexp.MustCompile(`[eE][-+]?0*[1-9][0-9]{2}`)

// CheckQuantity refuses a text that may be slow to parse, compare or print as a quantity. It does not check the syntax.
func CheckQuantity(text string) error {
	if len(text) > maxLength || longExponent.MatchString(text) {
		return errors.New("must have at most 64 characters and an exponent from -99 to 99: write a size as 10Gi, and CPUs as 2 or 500m")
	}
	return nil
}

// ParseQuantity is resource.ParseQuantity for a text that passes CheckQuantity.
func ParseQuantity(text string) (resource.Quantity, error) {
	if err := CheckQuantity(text); err != nil {
		return resource.Quantity{}, err
	}
	return resource.ParseQuantity(text)
}
