package query

import (
	"maps"
	"slices"
	"sync"

	"banyan/model"
	"banyan/server/internal/timeseries/buckets"
	"banyan/server/internal/timeseries/history"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/timeseries/leftout"
	"banyan/tree"
)

// index finds the contexts that have a numeric variable of some name. It goes from names to schemas
// and from those to paths, so it takes about 40 bytes for a context and nothing for a variable.
//
// It is brought up to date from the tree's change log when it is used. It lacks no context, but may
// list one that has gone or changed: the caller looks each path up.
type index struct {
	mu      sync.Mutex // guards the fields below
	paths   map[*model.Schema]map[model.Path]struct{}
	schemas map[string][]*model.Schema             // by the names of their numeric variables, and of their metrics
	owning  map[*model.Schema]bool                 // whether one of its series may have a label like a built-in one
	pushed  map[*model.Schema]map[string]*postings // by the names of the labels that queries have asked for
	leftOut map[model.Path][]leftout.Period        // by the context that has them
	native  map[*model.Schema]bool                 // whether one of its series is a bucket of a native histogram
	posted  int                                    // entries in all of them
	change  uint64                                 // of the tree, up to which it is complete
	size    int                                    // when it was built
	changes int                                    // since then; each may have left an entry that is of no use
}

// candidates returns the paths of the contexts that a selector may match, in no order.
func (x *index) candidates(t *tree.Tree, s *selector) (found []model.Path) {
	text, onePath := only(s.path)
	if path, err := model.ParsePath(text); onePath && err == nil {
		found = append(found, path)
	}
	if onePath && s.mode == asVariables {
		return found
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	x.update(t)
	name, oneName := only(s.name)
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
	s.mayOwn = s.mode != asVariables && s.aware && slices.ContainsFunc(schemas, func(schema *model.Schema) bool { return x.owning[schema] })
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
func (x *index) leftOutPeriods(t *tree.Tree) map[model.Path][]leftout.Period {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.update(t)
	return maps.Clone(x.leftOut)
}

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
	x.leftOut = map[model.Path][]leftout.Period{}
	x.change = t.ChangeHead()
	x.size = 0
	x.changes = 0
	x.pushed = nil
	x.posted = 0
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
				if x.schemas[name] = append(x.schemas[name], c.Schema); paths == nil {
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
	if c.Schema.Kind == leftout.Kind {
		x.leftOut[c.Path] = leftout.Periods(c)
	}
	if c.Schema.Kind == archive.KindReceived && history.MayHaveLabel(c, []string{buckets.Label}) {
		x.native[c.Schema] = true
	}
	if history.MayHaveLabel(c, builtIn) {
		x.owning[c.Schema] = true
	}
	for name, p := range x.pushed[c.Schema] {
		p.add(c, name)
		x.posted++
	}
}
