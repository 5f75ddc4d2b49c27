package reports

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"banyan/internal/diskspace"
	"banyan/model"
	"banyan/server/internal/core/isolation"
	"banyan/store"
	"banyan/tree"
)

// Stored runs are records, so that backups and the members of a cluster have them. A run's key is
// REPORT/ID, and its files are at that key followed by /sources, /mail and the numbers of its parts.
const (
	spaceRuns  = "report-runs"
	spaceFiles = "report-files"
	idLayout   = "20060102T150405Z"
)

// Limits of what is stored.
const (
	partBytes       = 256 << 10 // small enough not to hold up a slow link
	maxSourcesBytes = 900 << 10
	maxFileBytes    = 8 << 20
	maxReportRuns   = 1000
	maxReportBytes  = 64 << 20
	maxNodeBytes    = 256 << 20
	runOverhead     = 4 << 10 // counted for each run, which bounds their number
)

var errTooLarge = &model.Error{
	Kind: model.KindExhausted, Remedy: "select less, or choose the format xlsx",
	Detail: fmt.Sprintf("the report is too large to be stored: the limits are %d MiB, and %d KiB for its compressed list of variables", maxFileBytes>>20, maxSourcesBytes>>10),
}

// storedRun describes a stored document.
type storedRun struct {
	ID       string    `json:"id"`
	Made     time.Time `json:"made"`
	Period   string    `json:"period"`
	File     string    `json:"file"`
	Format   string    `json:"format"`
	Bytes    int       `json:"bytes"`
	Problems int       `json:"problems,omitempty"`
	Cost     int       `json:"cost"` // the bytes of all its records
}

func (r *storedRun) parts() int { return (r.Bytes + partBytes - 1) / partBytes }

// shelf knows the stored runs of all reports, to keep them within their retention and the limits.
type shelf struct {
	mu      sync.Mutex             // guards the rest, and is held while runs are stored or deleted
	runs    map[string][]storedRun // by the report's ID, oldest first; nil until it is loaded
	dropped map[string]int64       // runs deleted before their time that the report's job has yet to count
}

// storedRuns reads the runs whose keys have a prefix, oldest first.
func (s *Service) storedRuns(ctx context.Context, prefix string) (map[string][]storedRun, error) {
	runs := map[string][]storedRun{}
	err := s.cfg.Store.Records(ctx, spaceRuns, prefix, func(key string, value []byte) error {
		var r storedRun
		if json.Unmarshal(value, &r) == nil {
			report := strings.TrimSuffix(key, "/"+r.ID)
			runs[report] = append(runs[report], r)
		}
		return nil
	})
	return runs, err
}

func (s *Service) storedFile(ctx context.Context, report *tree.Context, id string, name any) ([]byte, error) {
	value, found, err := s.cfg.Store.Record(ctx, spaceFiles, fmt.Sprint(report.ID, "/", id, "/", name))
	if err == nil && !found {
		err = errNoRun()
	}
	return value, err
}

// withShelf runs a change of the shelf. After an error it is read anew, since a commit may have counted.
func (s *Service) withShelf(ctx context.Context, change func() error) (err error) {
	s.shelf.mu.Lock()
	defer s.shelf.mu.Unlock()
	if s.shelf.runs == nil {
		s.shelf.runs, err = s.storedRuns(ctx, "")
	}
	if err == nil {
		err = change()
	}
	if err != nil {
		s.shelf.runs = nil
	}
	return err
}

// keep stores a document in one commit. A run that is there already stays as it is.
func (s *Service) keep(ctx context.Context, c *tree.Context, e *edition) error {
	if len(e.content) > maxFileBytes || e.sources == nil {
		return errTooLarge
	}
	report := c.ID.String()
	key := report + "/" + e.ID
	mail, _ := json.Marshal(e.mail) // it has only texts
	e.Cost = runOverhead + len(e.content) + len(e.sources) + len(mail)
	if e.Cost > partBytes {
		// It is written to the write-ahead log first.
		if err := diskspace.Check(s.cfg.Dir, 2*int64(e.Cost), diskspace.ForEvents); err != nil {
			return err
		}
	}
	described, _ := json.Marshal(e.storedRun) // it has only texts, numbers and a time
	changes := []store.Change{
		store.PutRecord{Space: spaceRuns, Key: key, Value: described},
		store.PutRecord{Space: spaceFiles, Key: key + "/sources", Value: e.sources}, store.PutRecord{Space: spaceFiles, Key: key + "/mail", Value: mail},
	}
	changes = append(changes, e.whereabouts.put(sourcesKey(e.sources))...)
	for i, part := range slices.Collect(slices.Chunk(e.content, partBytes)) {
		changes = append(changes, store.PutRecord{Space: spaceFiles, Key: fmt.Sprint(key, "/", i), Value: part})
	}
	return s.withShelf(ctx, func() error {
		i, there := slices.BinarySearchFunc(s.shelf.runs[report], e.ID, func(r storedRun, id string) int { return cmp.Compare(r.ID, id) })
		if there {
			return nil
		}
		if _, err := s.cfg.Commits.Do(ctx, store.Commit{Class: store.ClassSettings, Changes: changes}); err != nil {
			return err
		}
		s.shelf.runs[report] = slices.Insert(s.shelf.runs[report], i, e.storedRun)
		return s.prune(ctx)
	})
}

// holding is what one report has stored.
type holding struct {
	tenant string    // empty for the node's own
	from   time.Time // what was made before it has expired
	runs   []storedRun
}

// prune deletes the runs of removed reports, those that have expired, and those beyond a limit.
func (s *Service) prune(ctx context.Context) error {
	s.mu.Lock()
	saved := maps.Clone(s.saved)
	s.mu.Unlock()
	holdings, never := map[string]holding{}, s.cfg.Now().AddDate(1000, 0, 0)
	for report, runs := range s.shelf.runs {
		holdings[report] = holding{from: never, runs: runs}
	}
	for id, path := range saved {
		h, has := holdings[id.String()]
		if !has {
			continue
		}
		h.from = time.Time{}
		if c, there := s.cfg.Tree.Lookup(path); there && c.ID == id {
			h.from = s.cfg.Cutoff(c.SettingNamed(settingRetention).Duration())
		}
		if tenant, inside := isolation.Above(s.cfg.Tree, path); inside {
			h.tenant = tenant.Path.String()
		}
		holdings[id.String()] = h
	}
	for report, count := range surplus(holdings) {
		for range count {
			r := s.shelf.runs[report][0]
			if err := s.deleteRun(ctx, report, r); err != nil {
				return err
			}
			if s.shelf.runs[report] = s.shelf.runs[report][1:]; r.Made.After(holdings[report].from) {
				s.shelf.dropped[report]++
			}
		}
	}
	maps.DeleteFunc(s.shelf.runs, func(_ string, runs []storedRun) bool { return len(runs) == 0 })
	return nil
}

// deleteRun deletes the records of a run.
func (s *Service) deleteRun(ctx context.Context, report string, r storedRun) error {
	key := report + "/" + r.ID
	changes := []store.Change{
		store.DeleteRecord{Space: spaceRuns, Key: key}, store.DeleteRecord{Space: spaceFiles, Key: key + "/sources"}, store.DeleteRecord{Space: spaceFiles, Key: key + "/mail"},
	}
	for i := range r.parts() {
		changes = append(changes, store.DeleteRecord{Space: spaceFiles, Key: fmt.Sprint(key, "/", i)})
	}
	_, err := s.cfg.Commits.Do(ctx, store.Commit{Class: store.ClassSettings, Changes: changes})
	return err
}

// surplus returns how many of its oldest runs each report has to give up. When the node is full, the
// largest report of the largest tenant does, so that nobody can push out what others need.
func surplus(holdings map[string]holding) map[string]int {
	gone := map[string]int{}
	ofReport := map[string]int{}
	ofTenant := map[string]int{}
	total := 0
	count := func(report string, cost int) {
		ofReport[report], total = ofReport[report]+cost, total+cost
		ofTenant[holdings[report].tenant] += cost
	}
	drop := func(report string) {
		count(report, -holdings[report].runs[gone[report]].Cost)
		gone[report]++
	}
	for report, h := range holdings {
		for _, r := range h.runs {
			count(report, r.Cost)
		}
		for i := range h.runs {
			expired := !h.runs[i].Made.After(h.from)
			overLimit := len(h.runs)-i > maxReportRuns || ofReport[report] > maxReportBytes
			if !expired && !overLimit {
				break
			}
			drop(report)
		}
	}
	for total > maxNodeBytes {
		drop(slices.MaxFunc(slices.Collect(maps.Keys(holdings)), func(a, b string) int {
			return cmp.Or(ofTenant[holdings[a].tenant]-ofTenant[holdings[b].tenant], ofReport[a]-ofReport[b], cmp.Compare(a, b))
		}))
	}
	return gone
}
