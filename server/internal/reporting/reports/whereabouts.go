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

// spaceWhereabouts has the whereabouts of each list of sources that has mounted ones, by sourcesKey.
const spaceWhereabouts = "report-whereabouts"

// whereabouts says what has become of the mounted sources of a run, by the paths that they had in it.
// Without it, a site or a device that has moved since could be withdrawn unnoticed.
type whereabouts map[model.Path]place

// place is a context, and where it was last seen.
type place struct {
	ID   model.ContextID `json:"id"`
	Path model.Path      `json:"path"`
}

// whereaboutsOf finds the sources of a run that has just been made.
func (s *Service) whereaboutsOf(all sources) whereabouts {
	found := whereabouts{}
	for _, source := range all {
		for _, path := range source.Paths {
			if c, there := s.cfg.Tree.Lookup(path); there && !controller.Own(&c) {
				found[path] = place{c.ID, path}
			}
		}
	}
	return found
}

// followed returns where the sources are in a round. It adds those that an earlier release did not note.
func (w whereabouts) followed(round *withdrawal.Round, all sources) whereabouts {
	now := whereabouts{}
	for _, source := range all {
		for _, path := range source.Paths {
			last, known := w[path]
			if _, done := now[path]; done {
				continue
			} else if !known {
				last.Path = path
			}
			if at, id := round.Locate(last.Path, last.ID); !id.IsZero() {
				now[path] = place{id, at}
			}
		}
	}
	return now
}

// put returns the change that stores the whereabouts. There is none if they are too large for a record,
// and the sources are then known by their paths alone.
func (w whereabouts) put(key string) []store.Change {
	var out bytes.Buffer
	packer := gzip.NewWriter(&out)
	_ = json.NewEncoder(packer).Encode(w) // paths and IDs always encode, and a Buffer does not fail
	_ = packer.Close()
	if len(w) == 0 || out.Len() > store.MaxRecordBytes {
		return nil
	}
	return []store.Change{store.PutRecord{Space: spaceWhereabouts, Key: key, Value: out.Bytes()}}
}

// followSources brings the stored whereabouts of some sources up to date, and returns them even if
// they cannot be stored.
func (s *Service) followSources(ctx context.Context, round *withdrawal.Round, key string, all sources) (whereabouts, error) {
	stored := whereabouts{}
	packed, _, err := s.cfg.Store.Record(ctx, spaceWhereabouts, key)
	if err != nil {
		return stored, err
	}
	if in, err := gzip.NewReader(bytes.NewReader(packed)); err == nil {
		_ = json.NewDecoder(io.LimitReader(in, 4*maxSourcesJSON)).Decode(&stored) // what cannot be read is found anew
	}

	now := stored.followed(round, all)
	if changes := now.put(key); len(changes) > 0 && !maps.Equal(now, stored) {
		_, err = s.cfg.Commits.Do(ctx, store.Commit{Class: store.ClassSettings, Changes: changes})
	}
	return now, err
}

// dropWhereabouts deletes the whereabouts that no stored run needs any more.
func (s *Service) dropWhereabouts(ctx context.Context, inUse func(key string) bool) error {
	var changes []store.Change
	err := s.cfg.Store.Records(ctx, spaceWhereabouts, "", func(key string, _ []byte) error {
		if !inUse(key) && len(changes) < store.MaxChanges {
			changes = append(changes, store.DeleteRecord{Space: spaceWhereabouts, Key: key})
		}
		return nil
	})
	if err != nil || len(changes) == 0 {
		return err
	}
	_, err = s.cfg.Commits.Do(ctx, store.Commit{Class: store.ClassSettings, Changes: changes})
	return err
}
