package query

import (
	"slices"

	"banyan/model"
	"banyan/server/internal/timeseries/history"
	"banyan/tree"

	"github.com/prometheus/prometheus/model/labels"
)

const (
	// minPosted is the number of series of one metric from which an index of their labels pays.
	minPosted = 64
	// postedPerContext bounds the entries of all postings, per context. Beyond that they are rebuilt.
	postedPerContext = 8
)

// postings is an inverted index, which finds the pushed or scraped series of one metric by the value of
// one label.
type postings struct {
	byValue map[string][]model.Path
	others  []model.Path // without that label, which a tag may supply
}

func (p *postings) add(c *tree.Context, name string) {
	if value, found := history.PushedLabel(c, name); found {
		p.byValue[value] = append(p.byValue[value], c.Path)
	} else {
		p.others = append(p.others, c.Path)
	}
}

// narrow returns the series of a metric that can satisfy the selector's most selective equality matcher.
func (x *index) narrow(t *tree.Tree, schema *model.Schema, s *selector) (found []model.Path, narrowed bool) {
	if len(x.paths[schema]) < minPosted || !s.byOwnLabels(schema) {
		return nil, false
	}
	for _, m := range s.tags[:min(len(s.tags), postedPerContext)] {
		if m.Type != labels.MatchEqual || !indexable(m.Name) {
			continue
		}
		if p := x.postingsOf(t, schema, m.Name); !narrowed || len(p.byValue[m.Value])+len(p.others) < len(found) {
			found = slices.Concat(p.byValue[m.Value], p.others)
			narrowed = true
		}
	}
	return found, narrowed
}

func (x *index) postingsOf(t *tree.Tree, schema *model.Schema, name string) *postings {
	if p := x.postings[schema][name]; p != nil {
		return p
	}
	if x.postings == nil || x.postingCount > postedPerContext*(x.size+x.changes) {
		x.postings = map[*model.Schema]map[string]*postings{}
		x.postingCount = 0
	}
	if x.postings[schema] == nil {
		x.postings[schema] = map[string]*postings{}
	}
	p := &postings{byValue: map[string][]model.Path{}}
	for path := range x.paths[schema] {
		if c, exists := t.Lookup(path); exists {
			p.add(&c, name)
			x.postingCount++
		}
	}
	x.postings[schema][name] = p
	return p
}
