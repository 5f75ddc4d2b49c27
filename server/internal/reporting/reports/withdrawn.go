package reports

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"maps"
	"slices"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/federation/withdrawal"
)

// spaceWithheld is the record space with a hold for each list of sources that includes withdrawn
// ones, by sourcesKey. Most runs of a report have the same sources. A hold's note is a withholders
// value in JSON.
const spaceWithheld = "report-withheld"

// withholders says who withholds some of a run's sources, by the provider's ID and the export's name.
type withholders map[string]withdrawal.Distance

func sourcesKey(packed []byte) string {
	sum := sha256.Sum256(packed)
	return hex.EncodeToString(sum[:])
}

// isWithheld reports whether the runs with these sources hold data that a provider has withdrawn.
func (s *Service) isWithheld(packed []byte) bool {
	return s.withheld.Of(sourcesKey(packed)).Distance != 0
}

// mayReadWithheld reports whether a principal is an unconfined administrator of this node. A document
// cannot be filtered, but a stored run is the node's own record, so they may still read it.
func (s *Service) mayReadWithheld(who access.Principal) bool {
	return who.Link == "" && s.cfg.Router.Decider().Covers(who, model.Everything, model.RightAdminister)
}

// FollowWithdrawals implements withdrawal.Store for stored runs. It deletes no run, even after a purge.
func (s *Service) FollowWithdrawals(ctx context.Context, round *withdrawal.Round) error {
	all, err := s.storedRuns(ctx, "")
	if err != nil {
		return err
	}

	holds := map[string]withdrawal.Hold{}
	var locateErr error
	for report, runs := range all {
		for _, r := range runs {
			packed, _, err := s.cfg.Store.Record(ctx, spaceFiles, report+"/"+r.ID+"/sources")
			if err != nil {
				return err
			}
			key := sourcesKey(packed)
			if _, judged := holds[key]; !judged {
				sources, _ := unpackSources(packed) // nobody may see a run whose sources cannot be read
				places, err := s.updateLocations(ctx, round, key, sources)
				locateErr = cmp.Or(locateErr, err)
				holds[key] = holdFor(ctx, round, sources, places, s.withheld.Of(key))
			}
			if holds[key].Distance != 0 && s.withheld.Of(key).Distance == 0 {
				s.cfg.Log.Warn("only administrators can read a stored report, because it has data that is no longer exported to this node", "file", r.File)
			}
		}
	}

	for key := range s.withheld.All {
		if _, inUse := holds[key]; !inUse {
			holds[key] = withdrawal.Hold{}
		}
	}
	if err := s.withheld.Update(ctx, s.cfg.Commits, holds); err != nil {
		return err
	}
	if locateErr != nil {
		return locateErr
	}
	return s.withRunIndex(ctx, func() error {
		if !maps.EqualFunc(all, s.runIndex.runs, sameRuns) {
			return nil // a run has just been stored, and may need locations that no other run does
		}
		return s.dropLocations(ctx, func(key string) bool {
			_, inUse := holds[key]
			return inUse
		})
	})
}

func sameRuns(a, b []storedRun) bool {
	return slices.EqualFunc(a, b, func(x, y storedRun) bool { return x.ID == y.ID })
}

// holdFor returns the hold of some sources after a round. A provider's part of the hold ends once all
// sources below its mount are exported again.
func holdFor(ctx context.Context, round *withdrawal.Round, all sources, places sourceLocations, before withdrawal.Hold) withdrawal.Hold {
	held := withholders{}
	_ = json.Unmarshal([]byte(before.Note), &held) // it is empty if there is no hold

	var entries []withdrawal.Entry
	var mounts []string
	for _, s := range all {
		for _, path := range s.Paths {
			at := cmp.Or(places[path], location{Path: path})
			m := round.MountOf(at.Path)
			if m == nil || s.Kind == "" { // a source without a kind is the mount point of a missing node
				continue
			}
			mount := m.Peer().String() + " " + m.Export
			entries = append(entries, withdrawal.Entry{Path: at.Path, Context: at.ID, Kind: s.Kind, Name: s.Name, Sort: s.Sort, Withheld: held[mount]})
			mounts = append(mounts, mount)
		}
	}

	judged := withholders{}
	for i, v := range withdrawal.Judge(ctx, round, entries, func(e withdrawal.Entry) withdrawal.Entry { return e }) {
		judged[mounts[i]] = max(judged[mounts[i]], v.After(entries[i].Withheld))
	}
	for mount, distance := range judged {
		held[mount] = distance
		if distance == 0 {
			delete(held, mount)
		}
	}

	if len(held) == 0 {
		return withdrawal.Hold{}
	}
	note, _ := json.Marshal(held) // it has only texts and numbers
	return withdrawal.Hold{Distance: 1, Note: string(note)}
}
