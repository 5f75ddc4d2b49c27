package releases

import (
	"context"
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
		return History{{Release: 5 * minor}}, nil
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
	return History{{Release: before, OrEarlier: true}, {Release: 5 * minor, Since: since}}, nil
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

		release := 2 * minor
		switch has := own[i].Schema.VariableIndex; {
		case has("disk_written") >= 0: // any later release has left a record
			release = 4 * minor
		case has("cluster_diverged") >= 0:
			release = 3 * minor
		}
		return History{{Release: release, OrEarlier: true}}, nil
	}
	return nil, nil
}
