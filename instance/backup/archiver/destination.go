package archiver

import (
	"bytes"
	"encoding/json"
	"errors"
	"io/fs"
	"os"

	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/internal/protocol"
)

// destination is the content of the mounted Secret and the archive that it names.
type destination struct {
	text       []byte
	location   location
	repository *repository.Repository
	// unusable is why the Secret's present content cannot be opened. The fields above are then those of earlier content.
	unusable error
}

// location is what makes two destinations the same archive. Credentials and keys can change under a term.
type location struct {
	store   protocol.StoreLocation
	cluster string
}

func locate(d protocol.Destination) location { return location{d.Store.Location(), d.Cluster} }

// reload reads the destination again. A changed location ends the term.
func (a *Archiver) reload() error {
	text, err := os.ReadFile(a.o.DestinationFile)
	a.lastRead = text
	switch {
	case errors.Is(err, fs.ErrNotExist), err == nil && len(text) == 0:
		return protocol.Failf(protocol.CauseStoreMisconfigured, "waiting for the store's settings to appear in %s", a.o.DestinationFile)
	case err != nil:
		return protocol.Failf(protocol.CauseStoreMisconfigured, "reading the store's settings: %v", err)
	case bytes.Equal(text, a.destination.text):
		a.destination.unusable = nil
		return nil
	}
	var d protocol.Destination
	if json.Unmarshal(text, &d) != nil { // The error could quote a credential.
		return protocol.Failf(protocol.CauseStoreMisconfigured, "%s is not valid JSON: delete the Secret so that the operator recreates it", a.o.DestinationFile)
	}
	if d.ArchiveID != a.o.ClusterUID {
		return protocol.Failf(protocol.CauseStoreMisconfigured,
			"the store's Secret names archive %q, not this Cluster's %q: waiting for the operator to update it", d.ArchiveID, a.o.ClusterUID)
	}
	r, err := a.o.Open(d)
	if a.destination.unusable = err; err != nil {
		return err
	}
	if locate(d) != a.destination.location {
		a.term = nil
	} else if a.term != nil {
		a.term.summary = nil // The keys may have changed.
	}
	a.checker.restart(r)
	a.destination = destination{text: text, location: locate(d), repository: r}
	return nil
}

// destinationChanged reports whether the mounted Secret has changed since it was last read.
func (a *Archiver) destinationChanged() bool {
	text, err := os.ReadFile(a.o.DestinationFile)
	if err != nil || bytes.Equal(text, a.lastRead) {
		return false
	}
	a.lastRead = text
	return true
}
