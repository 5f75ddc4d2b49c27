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

// sources lists what a document was made from, with the paths of the node that made it. A stored
// document cannot be filtered afterwards, so only users who may see all of its sources may read it.
type sources []source

type source struct {
	sourceEntry
	Paths []model.Path `json:"paths"`
}

// addSource records that the document shows or depends on an entry. An empty kind is looked up.
func (r *run) addSource(path model.Path, kind, name string, sort model.EntrySort) {
	if r.read == nil {
		return
	}
	if kind == "" {
		if c, exists := r.cfg.Tree.Lookup(path); exists {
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

// addEntrySource records a variable or a setting of a subject.
func (r *run) addEntrySource(s *subject, name string) {
	if s.Schema.VariableIndex(name) >= 0 {
		r.addSource(s.Path, s.Schema.Kind, name, model.EntryVariable)
	} else {
		r.addSource(s.Path, s.Schema.Kind, name, model.EntrySetting)
	}
}

// addQuerySources records the variables that a query selects, since its result may not name them.
func (r *run) addQuerySources(ctx context.Context) error {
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
		r.addSource(gone.Context.Path, gone.Context.Schema.Kind, gone.Variable.Name, model.EntryVariable)
	}
	reader := tags.NewReader(r.cfg.Tree, r.authorizer, r.who)
	for _, in := range inputs {
		r.addSource(in.Address.Path, in.Kind, in.Address.Name, model.EntryVariable)
		r.addTagSources(reader, in.Address.Path, func(key string) bool {
			return strings.Contains(r.query, key) || slices.ContainsFunc(r.doc.Tables[0].Columns, func(c document.Column) bool { return c.Name == key })
		})
	}
	r.addSource(r.saved, kindQuery, settingQuery, model.EntrySetting)
	return err
}

// addTagSources records the contexts from which a path gets the tags that matter.
func (r *run) addTagSources(reader *tags.Reader, path model.Path, matters func(key string) bool) {
	for key, from := range reader.Sources(path) {
		if at, err := model.ParsePath(from); err == nil && matters(key) {
			r.addSource(at, "", "", model.EntryUnknown)
		}
	}
}

// sources returns the recorded sources, in a fixed order. It omits those that even the author may not
// see, such as the mount point of a missing node.
func (r *run) sources() (all sources) {
	for key, paths := range r.read {
		s := source{sourceEntry: key}
		for path := range paths {
			if key.visible(r.authorizer, r.who, path) {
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

// pack compresses the sources, and reports whether they are within the size limits.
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
