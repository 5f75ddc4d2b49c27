package reports

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"io"
	"maps"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/federation/withdrawal"
	"banyan/store"
)

// spaceLocations is the record space for the locations of mounted sources, by sourcesKey.
const spaceLocations = "report-whereabouts"

// sourceLocations tracks where the mounted sources of a run are now, by the paths that they had in
// the run. Without it, the withdrawal of a site or a device that has since moved would go unnoticed.
type sourceLocations map[model.Path]location

// location identifies a context, and the path where it was last seen.
type location struct {
	ID   model.ContextID `json:"id"`
	Path model.Path      `json:"path"`
}

// locateSources returns the locations of the sources of a run that has just been made.
func (s *Service) locateSources(all sources) sourceLocations {
	found := sourceLocations{}
	for _, source := range all {
		for _, path := range source.Paths {
			if c, exists := s.cfg.Tree.Lookup(path); exists && !controller.Own(&c) {
				found[path] = location{c.ID, path}
			}
		}
	}
	return found
}

// relocated returns where the sources are in a round. It adds those that an earlier release did not
// record.
func (w sourceLocations) relocated(round *withdrawal.Round, all sources) sourceLocations {
	now := sourceLocations{}
	for _, source := range all {
		for _, path := range source.Paths {
			last, known := w[path]
			if _, done := now[path]; done {
				continue
			} else if !known {
				last.Path = path
			}
			if at, id := round.Locate(last.Path, last.ID); !id.IsZero() {
				now[path] = location{id, at}
			}
		}
	}
	return now
}

// put returns the change that stores the locations. There is none if they are too large for a record,
// and the sources are then identified by their paths alone.
func (w sourceLocations) put(key string) []store.Change {
	var out bytes.Buffer
	packer := gzip.NewWriter(&out)
	_ = json.NewEncoder(packer).Encode(w) // paths and IDs always encode, and a Buffer does not fail
	_ = packer.Close()
	if len(w) == 0 || out.Len() > store.MaxRecordBytes {
		return nil
	}
	return []store.Change{store.PutRecord{Space: spaceLocations, Key: key, Value: out.Bytes()}}
}

// updateLocations updates the stored locations of some sources. It returns them even if they cannot
// be stored.
func (s *Service) updateLocations(ctx context.Context, round *withdrawal.Round, key string, all sources) (sourceLocations, error) {
	stored := sourceLocations{}
	packed, _, err := s.cfg.Store.Record(ctx, spaceLocations, key)
	if err != nil {
		return stored, err
	}
	if in, err := gzip.NewReader(bytes.NewReader(packed)); err == nil {
		_ = json.NewDecoder(io.LimitReader(in, 4*maxSourcesJSON)).Decode(&stored) // unreadable locations are looked up again
	}

	now := stored.relocated(round, all)
	if changes := now.put(key); len(changes) > 0 && !maps.Equal(now, stored) {
		_, err = s.cfg.Commits.Do(ctx, store.Commit{Class: store.ClassSettings, Changes: changes})
	}
	return now, err
}

// dropLocations deletes the locations that no stored run needs any more.
func (s *Service) dropLocations(ctx context.Context, inUse func(key string) bool) error {
	var changes []store.Change
	err := s.cfg.Store.Records(ctx, spaceLocations, "", func(key string, _ []byte) error {
		if !inUse(key) && len(changes) < store.MaxChanges {
			changes = append(changes, store.DeleteRecord{Space: spaceLocations, Key: key})
		}
		return nil
	})
	if err != nil || len(changes) == 0 {
		return err
	}
	_, err = s.cfg.Commits.Do(ctx, store.Commit{Class: store.ClassSettings, Changes: changes})
	return err
}
