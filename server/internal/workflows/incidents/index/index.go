// Package index reads the incidents of all tiers from the tree, local and mounted alike. It changes
// nothing, and applies no rights.
package index

import (
	"encoding/json"
	"maps"
	"slices"
	"sync"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/subjects"
	"banyan/server/internal/workflows/incidents/policy"
	"banyan/server/internal/workflows/incidents/timeline"
	"banyan/tree"
)

// SettingRecord holds the JSON of a timeline.Record or a timeline.Entry.
const SettingRecord = "record"

// Index is a cache of the incidents in the tree. It is safe for concurrent use.
type Index struct {
	env     controller.Env
	changed controller.Bell

	mu                  sync.Mutex // guards the rest
	cursor              tree.Cursor
	stalenessGeneration uint64
	folders             map[model.Path]bool
	policies            map[model.Path]bool // own ones
	stored              map[model.Path]*Stored
	entries             map[model.Path]map[string]*timeline.Entry // by the path of their incident, which may come later
	snapshot            *Snapshot
}

// New makes an index.
func New(env controller.Env) *Index {
	x := &Index{env: env}
	x.reset()
	return x
}

func (x *Index) reset() {
	x.folders = map[model.Path]bool{}
	x.policies = map[model.Path]bool{}
	x.stored = map[model.Path]*Stored{}
	x.entries = map[model.Path]map[string]*timeline.Entry{}
	x.snapshot = newSnapshot(nil, nil)
}

// Changed is closed when a later Snapshot finds that an incident, or its reachability, has changed.
func (x *Index) Changed() <-chan struct{} { return x.changed.Next() }

func isOwnPolicy(c *tree.Context) bool { return c.Schema.Kind == policy.Kind && controller.Own(c) }

func isIndexed(c *tree.Context) bool {
	return access.OfIncident(c.Schema.Kind) || c.Schema.Kind == access.KindIncidents || isOwnPolicy(c)
}

// Snapshot returns the incidents as the tree has them now.
func (x *Index) Snapshot() *Snapshot {
	x.mu.Lock()
	defer x.mu.Unlock()

	delta, missed := x.cursor.Next(x.env.Tree, isIndexed, nil)
	if missed {
		x.reset()
		x.cursor = tree.Cursor{}
		delta, _ = x.cursor.Next(x.env.Tree, isIndexed, nil) // after the reset, missed removals do not matter
	}

	touched := x.readEntries(&delta)
	for path := range touched {
		x.reload(path)
	}
	if len(touched) > 0 {
		x.snapshot = newSnapshot(slices.Collect(maps.Values(x.stored)), slices.Collect(maps.Keys(x.folders)))
		x.snapshot.Policies = slices.SortedFunc(maps.Keys(x.policies), model.Path.Compare)
	}

	overlays := x.env.Tree.OverlayGeneration()
	if len(touched) > 0 || overlays != x.stalenessGeneration {
		x.changed.Ring()
	}
	x.stalenessGeneration = overlays
	return x.snapshot
}

// readEntries applies the changes of entries, and returns the incidents and folders that are affected.
func (x *Index) readEntries(delta *tree.Delta) map[model.Path]bool {
	touched := map[model.Path]bool{}
	for i := range delta.Tombstones {
		switch path := delta.Tombstones[i].Path; {
		case x.stored[path] != nil, x.folders[path], x.policies[path]:
			touched[path] = true
		case x.entries[path.Parent()] != nil:
			delete(x.entries[path.Parent()], path.Base())
			touched[path.Parent()] = true
		}
	}

	for i := range delta.Contexts {
		c := &delta.Contexts[i]
		if c.Schema.Kind != access.KindIncidentEntry {
			touched[c.Path] = true
			continue
		}

		incident, e := c.Path.Parent(), &timeline.Entry{}
		if !read(c, SettingRecord, e) {
			continue
		}
		if x.entries[incident] == nil {
			x.entries[incident] = map[string]*timeline.Entry{}
		}
		e.ID = c.Path.Base()
		x.entries[incident][e.ID] = e
		touched[incident] = true
	}
	return touched
}

// maxRecordBytes is more than a node writes, even if every byte of a procedure is escaped.
const maxRecordBytes = 1 << 20

func read(c *tree.Context, setting string, into any) bool {
	text := c.SettingNamed(setting).Text()
	return len(text) <= maxRecordBytes && json.Unmarshal([]byte(text), into) == nil
}

func (x *Index) reload(path model.Path) {
	delete(x.stored, path)
	delete(x.folders, path)
	delete(x.policies, path)
	if len(x.entries[path]) == 0 {
		delete(x.entries, path)
	}

	c, exists := x.env.Tree.Lookup(path)
	if exists && isOwnPolicy(&c) {
		x.policies[path] = true
	}
	subject := x.env.Subjects.Of(path)
	if !exists || subject == nil {
		return
	}
	if c.Schema.Kind == access.KindIncidents {
		x.folders[path] = true
		return
	}

	var record timeline.Record
	if c.Schema.Kind != access.KindIncident || !read(&c, SettingRecord, &record) || !read(&c, subjects.SettingAbout, &record.About) {
		return
	}
	sanitize(&record)
	x.stored[path] = &Stored{Incident: timeline.New(record, slices.Collect(maps.Values(x.entries[path]))), ID: path.Base(), Context: c, Root: subject.Root}
}

// sanitize limits the fields of a record, so that a faulty node cannot break the list of all
// incidents.
func sanitize(r *timeline.Record) {
	for _, text := range []*string{&r.Title, &r.Owner, &r.OpenedBy, &r.Escalation.By} {
		*text = controller.Clip(*text, 2*timeline.MaxValueBytes)
	}
	r.Severity = min(max(r.Severity, model.SeverityDebug), model.SeverityCritical)
	if timeline.CheckState(r.State) != nil {
		r.State = timeline.Open
	}
	if r.Ticket != nil && r.Ticket.Check() != nil {
		r.Ticket = &timeline.Ticket{Holder: "unknown", Problem: "its details cannot be read"}
	}
}
