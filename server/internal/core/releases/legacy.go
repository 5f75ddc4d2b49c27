package releases

import (
	"context"
	"slices"
	"time"

	"banyan/model"
	"banyan/store"
)

// What 0.5.0 stores instead of a history.
const (
	// originKey has the release that last ran the node before 0.5.0. It is empty if 0.5.0 created it.
	originKey = "origin"
	// addedSpace has a record for each new alert, with the time of the first start of 0.5.0.
	addedSpace = "alerts-added"
	addedKey   = "seconds"
)

var systemPath = model.MustPath("/system")

// readUnrecorded returns what is known of a node that only releases up to 0.5.0 have run.
func readUnrecorded(ctx context.Context, s *store.Store) (History, error) {
	origin, ran050, err := s.Record(ctx, recordSpace, originKey)
	switch {
	case err != nil:
		return nil, err
	case !ran050:
		return readFromSchema(ctx, s)
	case len(origin) == 0:
		return History{{Release: v050}}, nil
	}

	before, err := Parse(string(origin))
	if err != nil {
		return nil, err
	}
	added, _, err := s.Record(ctx, addedSpace, addedKey)
	if err != nil {
		return nil, err
	}
	since, _ := time.Parse(time.RFC3339, string(added)) // zero without the record
	return History{{Release: before, OrEarlier: true}, {Release: v050, Since: since}}, nil
}

// readFromSchema recognizes a release by the variables of /system, to which each has added some.
func readFromSchema(ctx context.Context, s *store.Store) (History, error) {
	own, err := s.Own(ctx)
	if err != nil {
		return nil, err
	}
	for i := range own {
		if own[i].Path != systemPath {
			continue
		}

		release := v020
		for _, v := range own[i].Schema.Variables {
			release = max(release, OfVariable(own[i].Schema.Kind, v.Name, Device{}))
		}
		return History{{Release: min(release, v040), OrEarlier: true}}, nil // any later one has left a record
	}
	return nil, nil
}

// Origin returns what 0.5.0 knows instead of a history.
func (h History) Origin() string {
	if !h.predates(v050) {
		return ""
	}
	return max(h[0].Release, v030).String()
}

// originRecord is for 0.5.0, which may run the node again in a cluster or after a failed trial.
func (h History) originRecord() store.Change {
	return store.PutRecord{Space: recordSpace, Key: originKey, Value: []byte(h.Origin())}
}

// releaseBySettings recognizes the releases up to 0.5.0, which do not name themselves in a Version.
func releaseBySettings(kinds map[string][]string) Release {
	switch {
	case slices.Contains(kinds["route"], "combine"):
		return v050
	case slices.Contains(kinds["route"], "gather"):
		return v040
	case kinds["checks"] != nil:
		return v030
	}
	return v020
}
