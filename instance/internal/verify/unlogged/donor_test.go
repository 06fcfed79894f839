package unlogged

import (
	"context"
	"testing"
)

func TestADonorMustMatchThePrimaryInEveryPart(t *testing.T) {
	for _, differing := range []Part{"", clients, Names, Definitions} {
		err := Compare(t.Context(), func(_ context.Context, instance string, q Request) (Catalog, error) {
			switch {
			case instance == "c-2" && q.Part == differing:
				return Catalog{}, nil
			case q.Part == clients:
				return Catalog{allLogged: 1}, nil
			}
			return Catalog{"table `a`.`t`": 7}, nil
		}, "c-1", "c-2")
		if (err == nil) != (differing == "") {
			t.Errorf("with a difference in the part %q, the comparison returned %v", differing, err)
		}
	}
}
