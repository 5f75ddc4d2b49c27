package query

import (
	"maps"
	"slices"
	"sync"

	"banyan/model"
	"banyan/server/internal/timeseries/buckets"
	"banyan/server/internal/timeseries/droppedseries"
	"banyan/server/internal/timeseries/history"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/tree"
)

// index finds the contexts that have a numeric variable of some name. It maps names to schemas and
// schemas to paths, so it takes about 40 bytes for a context and nothing for a variable.
//
// It is updated from the tree's change log when it is used. It never misses a context, but may list one
// that has gone or changed, so the caller must look each path up.
type index struct {
	mu           sync.Mutex // guards the fields below
	paths        map[*model.Schema]map[model.Path]struct{}
	schemas      map[string][]*model.Schema             // by the names of their numeric variables, and of their metrics
	owning       map[*model.Schema]bool                 // the schemas with a series that may have an own label named like a built-in one
	postings     map[*model.Schema]map[string]*postings // by the names of the labels that queries have asked for
	leftOut      map[model.Path][]droppedseries.Period  // by the context that stores them
	native       map[*model.Schema]bool                 // the schemas with a series that is a bucket of a native histogram
	postingCount int                                    // the number of entries in all postings
	change       uint64                                 // the tree's change number up to which the index is complete
	size         int                                    // the number of contexts when the index was built
	changes      int                                    // the number of changes since then; each may have left a useless entry
}

// candidates returns the paths of the contexts that a selector may match, in no order.
func (x *index) candidates(t *tree.Tree, s *selector) (found []model.Path) {
	text, onePath := exactValue(s.path)
	if path, err := model.ParsePath(text); onePath && err == nil {
		found = append(found, s.inTree(path))
	}
	if onePath && s.mode == asVariables {
		return found
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	x.update(t)
	name, oneName := exactValue(s.name)
	schemas := x.schemas[name]
	if stored := buckets.StoredMetric(name); stored != name {
		schemas = slices.Concat(schemas, x.schemas[stored])
	}
	if !oneName {
		schemas = slices.Collect(maps.Keys(x.paths))
	}

	schemas = slices.DeleteFunc(slices.Clone(schemas), func(schema *model.Schema) bool {
		coveredByPath := onePath && !x.owning[schema]
		return coveredByPath || x.paths[schema] == nil || len(s.variablesOf(schema)) == 0
	})
	s.mayOwn = s.mode != asVariables && s.mentionsBuiltIn && slices.ContainsFunc(schemas, func(schema *model.Schema) bool { return x.owning[schema] })
	for _, schema := range schemas {
		if paths, narrowed := x.narrow(t, schema, s); narrowed {
			found = append(found, paths...)
			continue
		}
		found = slices.Grow(found, len(x.paths[schema]))
		for path := range x.paths[schema] {
			found = append(found, path)
		}
	}
	return found
}

// leftOutPeriods returns when series were left out. The caller must not change the lists.
func (x *index) leftOutPeriods(t *tree.Tree) map[model.Path][]droppedseries.Period {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.update(t)
	return maps.Clone(x.leftOut)
}

// update applies the tree's changes. It rebuilds the index once they outnumber its contexts. mu is held.
func (x *index) update(t *tree.Tree) {
	if x.paths != nil && x.changes <= x.size+1000 {
		x.change = t.ChangesOf(x.change, 1,
			func(c *tree.Context) bool { x.add(c); x.changes++; return false },
			func(*tree.Tombstone) bool { x.changes++; return false },
		).Head
		return
	}
	x.paths = map[*model.Schema]map[model.Path]struct{}{}
	x.schemas = map[string][]*model.Schema{}
	x.native = map[*model.Schema]bool{}
	x.owning = map[*model.Schema]bool{}
	x.leftOut = map[model.Path][]droppedseries.Period{}
	x.change = t.ChangeHead()
	x.size = 0
	x.changes = 0
	x.postings = nil
	x.postingCount = 0
	t.Walk(model.Root, nil, func(c *tree.Context) bool {
		x.add(c)
		x.size++
		return true
	})
}

func (x *index) addName(metric string, schema *model.Schema) {
	if list := x.schemas[metric]; metric != "" && (len(list) == 0 || list[len(list)-1] != schema) {
		x.schemas[metric] = append(list, schema)
	}
}

func (x *index) add(c *tree.Context) {
	paths, known := x.paths[c.Schema]
	if !known {
		for i := range c.Schema.Variables {
			if v := &c.Schema.Variables[i]; archive.Numeric(v.Type) {
				name := queryName(c.Schema.Kind, v.Name)
				x.schemas[name] = append(x.schemas[name], c.Schema)
				if paths == nil {
					paths = map[model.Path]struct{}{}
				}
				metric, _ := metricOf(c.Schema, v.Name)
				x.addName(metric, c.Schema)
			}
		}
		if history.StandardName(c.Schema) != "" {
			x.addName(buckets.QueryName(history.MetricName(c.Schema)), c.Schema)
		}
		x.paths[c.Schema] = paths
	}
	if paths != nil {
		paths[c.Path] = struct{}{}
	}
	if c.Schema.Kind == droppedseries.Kind {
		x.leftOut[c.Path] = droppedseries.Periods(c)
	}
	if c.Schema.Kind == archive.KindReceived && history.MayHaveLabel(c, []string{buckets.Label}) {
		x.native[c.Schema] = true
	}
	if history.MayHaveLabel(c, builtIn) {
		x.owning[c.Schema] = true
	}
	for name, p := range x.postings[c.Schema] {
		p.add(c, name)
		x.postingCount++
	}
}
