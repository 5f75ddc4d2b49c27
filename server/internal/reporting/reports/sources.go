package reports

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"io"
	"slices"
	"strings"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/tags"
	"banyan/server/internal/reporting/reports/document"
	"banyan/server/internal/timeseries/history"
)

// maxSourcesJSON bounds the memory for the sources that a peer sends.
const maxSourcesJSON = 32 << 20

// sourceEntry is a variable, a setting or an event of a kind of context, or the context itself.
type sourceEntry struct {
	Kind string          `json:"kind,omitempty"`
	Name string          `json:"name,omitempty"`
	Sort model.EntrySort `json:"sort,omitempty"`
}

// sources lists what a document was made from, by the paths of the node that made it. A stored
// document cannot be filtered any more, so it is only for those who may see all of them.
type sources []source

type source struct {
	sourceEntry
	Paths []model.Path `json:"paths"`
}

// used notes that the document shows or depends on an entry. An empty kind is looked up.
func (r *run) used(path model.Path, kind, name string, sort model.EntrySort) {
	if r.read == nil {
		return
	}
	if kind == "" {
		if c, there := r.cfg.Tree.Lookup(path); there {
			kind = c.Schema.Kind
		}
	}
	if name == "" {
		sort = model.EntryUnknown
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	key := sourceEntry{kind, name, sort}
	if r.read[key] == nil {
		r.read[key] = map[model.Path]bool{}
	}
	r.read[key][path] = true
}

// usedEntry notes a variable or a setting of a subject.
func (r *run) usedEntry(s *subject, name string) {
	if s.Schema.VariableIndex(name) >= 0 {
		r.used(s.Path, s.Schema.Kind, name, model.EntryVariable)
	} else {
		r.used(s.Path, s.Schema.Kind, name, model.EntrySetting)
	}
}

// usedByQuery notes the variables that a query selects, since its result may not name them.
func (r *run) usedByQuery(ctx context.Context) error {
	selectors, err := r.cfg.Query.Selectors(r.queryOver(time.Hour))
	if err != nil {
		return err
	}
	inputs, err := r.cfg.Query.AllInputs(r.who, selectors)
	if err != nil {
		return err
	}
	removed, _, err := r.cfg.History.RemovedWhere(ctx, r.who, model.Root, func(gone *history.Removed) bool {
		return r.cfg.Query.MaySelectRemoved(selectors, gone)
	})
	for _, gone := range removed {
		r.used(gone.Context.Path, gone.Context.Schema.Kind, gone.Variable.Name, model.EntryVariable)
	}
	reader := tags.NewReader(r.cfg.Tree, r.decider, r.who)
	for _, in := range inputs {
		r.used(in.Address.Path, in.Kind, in.Address.Name, model.EntryVariable)
		r.usedTags(reader, in.Address.Path, func(key string) bool {
			return strings.Contains(r.query, key) || slices.ContainsFunc(r.doc.Tables[0].Columns, func(c document.Column) bool { return c.Name == key })
		})
	}
	r.used(r.saved, kindQuery, settingQuery, model.EntrySetting)
	return err
}

// usedTags notes the contexts from which a path has the tags that matter.
func (r *run) usedTags(reader *tags.Reader, path model.Path, matters func(key string) bool) {
	for key, from := range reader.Sources(path) {
		if at, err := model.ParsePath(from); err == nil && matters(key) {
			r.used(at, "", "", model.EntryUnknown)
		}
	}
}

// sources returns what was noted, in a fixed order. It leaves out what the author may not see either,
// such as the mount point by which a missing node is known.
func (r *run) sources() (all sources) {
	for key, paths := range r.read {
		s := source{sourceEntry: key}
		for path := range paths {
			if key.visible(r.decider, r.who, path) {
				s.Paths = append(s.Paths, path)
			}
		}
		slices.SortFunc(s.Paths, model.Path.Compare)
		all = append(all, s)
	}
	slices.SortFunc(all, func(a, b source) int {
		return slices.Compare([]string{a.Kind, a.Name, a.Sort.String()}, []string{b.Kind, b.Name, b.Sort.String()})
	})
	return all
}

func (e sourceEntry) visible(d *access.Decider, who access.Principal, path model.Path) bool {
	entity := access.Entity{Path: path, Kind: e.Kind, Name: e.Name, Sort: e.Sort}
	return d.Decide(access.Question{Principal: who, Entity: entity, Need: model.RightView}).Allowed
}

// maySee reports whether a principal may see all of the packed sources of a node whose tree is at root.
func maySee(d *access.Decider, who access.Principal, root model.Path, packed []byte) bool {
	all, err := unpackSources(packed)
	if err != nil {
		return false
	}
	for _, s := range all {
		for _, path := range s.Paths {
			if here, err := root.Join(path); err != nil || !s.visible(d, who, here) {
				return false
			}
		}
	}
	return true
}

// pack compresses the sources, and reports whether they are few enough to be checked again.
func (s sources) pack() (packed []byte, fits bool) {
	var out bytes.Buffer
	text, _ := json.Marshal(s) // it has only texts and numbers
	w := gzip.NewWriter(&out)
	_, _ = w.Write(text) // a Buffer does not fail
	_ = w.Close()
	return out.Bytes(), len(text) <= maxSourcesJSON && out.Len() <= maxSourcesBytes
}

func unpackSources(packed []byte) (all sources, err error) {
	in, err := gzip.NewReader(bytes.NewReader(packed))
	if err == nil {
		err = json.NewDecoder(io.LimitReader(in, maxSourcesJSON)).Decode(&all)
	}
	return all, err
}
