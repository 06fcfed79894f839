package mysql_test

import (
	"errors"
	"path/filepath"
	"testing"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/mysql/flavor"
)

func dialectWith(c flavor.Capabilities) *flavor.Dialect {
	d := *flavor.Default()
	d.Capabilities = c
	return &d
}

func TestAStepThatNeedsAMissingCapabilitySendsNothing(t *testing.T) {
	s := mysql.Open(mysql.Options{Dialect: dialectWith(flavor.Capabilities{}), Socket: filepath.Join(t.TempDir(), "no.sock")})
	defer s.Close()
	if err := s.Stamp(t.Context(), 1); !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("Stamp: %v", err)
	}
	if n, err := s.FillStamps(t.Context()); n != 0 || err != nil {
		t.Errorf("FillStamps: %d, %v", n, err)
	}
	if err := s.ApplyAtOnce(t.Context()); !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("ApplyAtOnce: %v", err)
	}
}
