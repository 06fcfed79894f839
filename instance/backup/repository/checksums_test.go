package repository_test

import (
	"bytes"
	"testing"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/repository"
)

func TestTheChecksumsOf200000TablesWithLongNamesAreReadBack(t *testing.T) {
	f, text := newFixture(t), bytes.Repeat([]byte("x"), 200_000*200)
	part, err := f.PutPart(t.Context(), "b", 0, text)
	must(t, err)
	got, err := repository.Checksums(t.Context(), f.Repository, format.Manifest{ID: "b", Checksums: &part})
	must(t, err)
	if !bytes.Equal(got, text) {
		t.Errorf("read %d bytes that differ from the %d that were stored", len(got), len(text))
	}
}
