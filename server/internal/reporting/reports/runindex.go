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

	"banyan/internal/sys/diskspace"
	"banyan/model"
	"banyan/server/internal/core/isolation"
	"banyan/store"
	"banyan/tree"
)

// Stored runs are records in the store, so that backups and the members of a cluster have them. A
// run's key is REPORT/ID. Its files are at that key followed by /sources, /mail or a part number.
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

// runIndex lists the stored runs of all reports, to enforce their retention and the size limits.
type runIndex struct {
	mu      sync.Mutex             // guards the rest, and is held while runs are stored or deleted
	runs    map[string][]storedRun // by the report's ID, oldest first; nil until it is loaded
	dropped map[string]int64       // runs deleted early, which the report's job has yet to count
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

// withRunIndex calls change with the index loaded and locked. After an error the index is reloaded,
// because a failed commit may still have been applied.
func (s *Service) withRunIndex(ctx context.Context, change func() error) (err error) {
	s.runIndex.mu.Lock()
	defer s.runIndex.mu.Unlock()
	if s.runIndex.runs == nil {
		s.runIndex.runs, err = s.storedRuns(ctx, "")
	}
	if err == nil {
		err = change()
	}
	if err != nil {
		s.runIndex.runs = nil
	}
	return err
}

// saveEdition stores a document in one commit. An existing run with the same ID is not replaced.
func (s *Service) saveEdition(ctx context.Context, c *tree.Context, e *edition) error {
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
	changes = append(changes, e.locations.put(sourcesKey(e.sources))...)
	for i, part := range slices.Collect(slices.Chunk(e.content, partBytes)) {
		changes = append(changes, store.PutRecord{Space: spaceFiles, Key: fmt.Sprint(key, "/", i), Value: part})
	}
	return s.withRunIndex(ctx, func() error {
		i, exists := slices.BinarySearchFunc(s.runIndex.runs[report], e.ID, func(r storedRun, id string) int { return cmp.Compare(r.ID, id) })
		if exists {
			return nil
		}
		if _, err := s.cfg.Commits.Do(ctx, store.Commit{Class: store.ClassSettings, Changes: changes}); err != nil {
			return err
		}
		s.runIndex.runs[report] = slices.Insert(s.runIndex.runs[report], i, e.storedRun)
		return s.prune(ctx)
	})
}

// reportRuns holds the stored runs of one report, for surplus.
type reportRuns struct {
	tenant string    // empty for the node's own
	from   time.Time // runs made up to this time have expired
	runs   []storedRun
}

// prune deletes the runs of removed reports, those that have expired, and those beyond a limit.
func (s *Service) prune(ctx context.Context) error {
	s.mu.Lock()
	saved := maps.Clone(s.saved)
	s.mu.Unlock()
	byReport := map[string]reportRuns{}
	never := s.cfg.Now().AddDate(1000, 0, 0)
	for report, runs := range s.runIndex.runs {
		byReport[report] = reportRuns{from: never, runs: runs}
	}
	for id, path := range saved {
		h, has := byReport[id.String()]
		if !has {
			continue
		}
		h.from = time.Time{}
		if c, exists := s.cfg.Tree.Lookup(path); exists && c.ID == id {
			h.from = s.cfg.Cutoff(c.SettingNamed(settingRetention).Duration())
		}
		if tenant, inside := isolation.Above(s.cfg.Tree, path); inside {
			h.tenant = tenant.Path.String()
		}
		byReport[id.String()] = h
	}

	for report, count := range surplus(byReport) {
		for range count {
			r := s.runIndex.runs[report][0]
			if err := s.deleteRun(ctx, report, r); err != nil {
				return err
			}
			s.runIndex.runs[report] = s.runIndex.runs[report][1:]
			if r.Made.After(byReport[report].from) {
				s.runIndex.dropped[report]++
			}
		}
	}
	maps.DeleteFunc(s.runIndex.runs, func(_ string, runs []storedRun) bool { return len(runs) == 0 })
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

// surplus returns how many of its oldest runs each report has to delete. When the node's limit is
// exceeded, the largest report of the largest tenant loses runs, so that nobody can evict the runs
// of others.
func surplus(byReport map[string]reportRuns) map[string]int {
	excess := map[string]int{}
	ofReport := map[string]int{}
	ofTenant := map[string]int{}
	total := 0
	count := func(report string, cost int) {
		ofReport[report], total = ofReport[report]+cost, total+cost
		ofTenant[byReport[report].tenant] += cost
	}

	drop := func(report string) {
		count(report, -byReport[report].runs[excess[report]].Cost)
		excess[report]++
	}
	for report, h := range byReport {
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
		drop(slices.MaxFunc(slices.Collect(maps.Keys(byReport)), func(a, b string) int {
			return cmp.Or(ofTenant[byReport[a].tenant]-ofTenant[byReport[b].tenant], ofReport[a]-ofReport[b], cmp.Compare(a, b))
		}))
	}
	return excess
}
