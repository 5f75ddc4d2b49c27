package query

import (
	"slices"
	"strings"

	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/timeseries/buckets"
	"banyan/server/internal/timeseries/history"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/tree"

	"github.com/prometheus/prometheus/model/labels"
)

// mode says under which names a selector finds scraped and pushed series.
type mode int

const (
	asVariables mode = iota // like any other variable
	asMetrics               // with their Prometheus names and labels
	asRenamed               // as asMetrics, but only those whose variables have another name
)

// selector holds the matchers of a series selector, grouped by the data that is needed to test them.
type selector struct {
	name, path, context, tags []*labels.Matcher

	root            model.Path // of the tree whose paths the matchers and the found variables have
	mode            mode
	mentioned       map[string]bool   // the labels that the query mentions
	mentionsBuiltIn bool              // it mentions a built-in label
	hasExactNames   bool              // it lists the exact names that it takes
	listed          map[string]string // those names, by their spelling with underscores
	dotted          []string          // the mentioned labels that a receiver would store with underscores

	listsNames bool // it is for a list of names, to which a pattern adds only standard names

	mayOwn bool                 // some candidates have an own label with the name of a built-in one that it mentions
	owned  map[metricLabel]bool // the metrics that were found to have such a label
	picks  map[*model.Schema][]pick

	ownNames map[string]bool // see noteOwnName

	histogram string // the name of the native histograms that it selects, if any
}

type metricLabel struct{ metric, label string }

// selectorOf builds a selector. A matcher that allows anything only marks its label as mentioned.
func selectorOf(matchers []*labels.Matcher) selector {
	s := selector{mentioned: map[string]bool{}, owned: map[metricLabel]bool{}, picks: map[*model.Schema][]pick{}}
	s.listed = map[string]string{}
	s.ownNames = map[string]bool{}
	for _, m := range matchers {
		if !s.mentioned[m.Name] && buckets.StoredLabel(m.Name) != m.Name {
			s.dotted = append(s.dotted, m.Name)
		}
		s.mentioned[m.Name] = true
		s.mentionsBuiltIn = s.mentionsBuiltIn || slices.Contains(builtIn, m.Name)
		switch {
		case m.Type == labels.MatchRegexp && m.Value == anything:
		case m.Name == labelName:
			s.name = append(s.name, m)
			for _, name := range listedNames(m) {
				s.hasExactNames, s.listed[buckets.StoredMetric(name)] = true, name
			}
		case m.Name == labelPath:
			s.path = append(s.path, m)
		case slices.Contains(builtIn, m.Name) || m.Name == labelSource:
			s.context = append(s.context, m)
		default:
			s.tags = append(s.tags, m)
		}
	}
	return s
}

// floatSelectorsOf returns the alternative ways to interpret some matchers. The first that finds anything
// is used. So even without prometheus_names, a metric's name works where the old names have no result.
func (e *Engine) floatSelectorsOf(matchers []*labels.Matcher) []*selector {
	s := new(selectorOf(matchers))
	if e.prometheusNames() {
		s.mode = asMetrics
		return []*selector{s}
	}
	if name, one := exactValue(s.name); !one || name == metricUp && !s.mentionsTarget() {
		return []*selector{s}
	}
	second := new(selectorOf(matchers))
	second.mode = asRenamed
	return []*selector{s, second}
}

// inTree converts a path that is relative to the selector's root.
func (s *selector) inTree(path model.Path) model.Path {
	if !s.root.IsRoot() {
		path, _ = s.root.Join(path) // the root, which has no series, if it is too long
	}
	return path
}

// mentionsTarget reports whether the query mentions job or instance.
func (s *selector) mentionsTarget() bool { return s.mentioned[labelJob] || s.mentioned[labelInstance] }

func matchAll(matchers []*labels.Matcher, text string) bool {
	return !slices.ContainsFunc(matchers, func(m *labels.Matcher) bool { return !m.Matches(text) })
}

// exactValue returns the value of an equality matcher, if there is one among matchers.
func exactValue(matchers []*labels.Matcher) (string, bool) {
	for _, m := range matchers {
		if m.Type == labels.MatchEqual {
			return m.Value, true
		}
	}
	return "", false
}

// pick is a variable that matches by its own name, by that of its metric, or by both.
type pick struct {
	*model.Variable
	asVariable bool
	metric     string // the name of the metric; empty if that does not match
}

// pickOf tests a variable against the selector by its names alone.
func (s *selector) pickOf(schema *model.Schema, v *model.Variable) (p pick, matches bool) {
	if !archive.Numeric(v.Type) {
		return p, false
	}
	metric, released := metricOf(schema, v.Name)
	name := queryName(schema.Kind, v.Name)
	p = pick{Variable: v, asVariable: released && s.mode != asRenamed && matchAll(s.name, name)}
	wantsMetric := s.mode == asMetrics || s.mode == asRenamed && metric != name
	if metric != "" && wantsMetric && matchAll(s.name, metric) {
		p.metric = metric
	} else if alias := s.aliasOf(schema, metric); s.mode == asMetrics || alias != name {
		p.metric = alias
	}
	switch {
	case s.mode != asMetrics:
	case history.MetricName(schema) != "":
		p.asVariable = p.asVariable && (s.hasExactNames || s.mentionsBuiltIn)
	case v.Name == metricUp && s.hasExactNames: // an interface is not a scrape target
		p.asVariable = p.asVariable && s.mentionsBuiltIn && !s.mentionsTarget()
	}
	return p, p.asVariable || p.metric != ""
}

// variablesOf returns the variables of a schema that match by name.
func (s *selector) variablesOf(schema *model.Schema) []pick {
	found, known := s.picks[schema]
	if !known {
		for i := range schema.Variables {
			if p, matches := s.pickOf(schema, &schema.Variables[i]); matches {
				found = append(found, p)
			}
		}
		s.picks[schema] = found
	}
	return found
}

// prefersVariable reports whether a series that matches under both of its names is taken as a variable,
// because the query is written for the old labels. own holds the series' own labels.
func (s *selector) prefersVariable(own map[string]string) bool {
	return slices.ContainsFunc(builtIn, func(name string) bool {
		if own[name] != "" {
			return s.mentioned[exported+name] && own[exported+name] == ""
		}
		return !s.hasExactNames && s.mentioned[name]
	})
}

// byOwnLabels reports whether the series of a schema can be ruled out by their stored labels. They cannot
// if they are needed to decide what a built-in label means, or if they can match as plain variables.
func (s *selector) byOwnLabels(schema *model.Schema) bool {
	return !s.mayOwn && (schema.Kind == archive.KindReceived ||
		history.MetricName(schema) != "" && !slices.ContainsFunc(s.variablesOf(schema), func(p pick) bool { return p.asVariable }))
}

// indexable reports whether a label has the same value under both names of a series, and in what is stored.
func indexable(name string) bool {
	step, _ := devices.StepOf(name + "_")
	return step == "" && !strings.HasPrefix(name, exported)
}

// mayHaveLabels is a quick test that rules out most series without decoding their labels.
func (s *selector) mayHaveLabels(c *tree.Context) bool {
	return len(s.tags) == 0 || !s.byOwnLabels(c.Schema) || !slices.ContainsFunc(s.tags, func(m *labels.Matcher) bool {
		value, found := history.PushedLabel(c, m.Name)
		return found && !m.Matches(value) && indexable(m.Name)
	})
}

// add appends the picked variables of a context that match. Those that are metrics must still pass keeps.
// doubted is only for removed contexts, and is called with the variables that only lack a tag.
func (s *selector) add(to []variable, c *tree.Context, from origin, picks []pick, doubted func(*variable)) []variable {
	if s.histogram != "" {
		return s.addHistogram(to, c, from, picks)
	}

	var own map[string]string
	if slices.ContainsFunc(picks, func(p pick) bool { return p.metric != "" }) {
		own = s.respell(from.kind, buckets.QueryLabels(ownLabels(c)))
	}

	// First take the picks as variables, and then the others as metrics.
	prefers := own == nil || s.prefersVariable(own)
	takes := func(p pick) bool { return p.asVariable && (prefers || p.metric == "") }
	matches := false
	if slices.ContainsFunc(picks, takes) {
		v := variable{origin: new(from)}
		v.tags = withPushed(from.tags, s.respell(from.kind, buckets.QueryLabels(history.PushedLabels(c))))
		placed := v.matches(s.path) && v.matches(s.context)
		matches = placed && v.matches(s.tags)
		reportsDoubt := placed && doubted != nil
		for _, p := range picks {
			v.Variable = p.Variable
			if !takes(p) {
				continue
			}
			if matches {
				to = append(to, v)
			} else if reportsDoubt && p.metric == "" && !v.refutes(s.tags) {
				doubted(&v)
			}
		}
	}

	for _, p := range picks {
		if p.metric == "" || matches && prefers {
			continue
		}
		v := variable{p.Variable, new(from)}
		v.metric = newMetric(c, p.metric, p.Name, own)
		if s.mayOwn || v.matches(s.tags) {
			to = append(to, v)
		}
	}
	return to
}

// noteOwned records which built-in labels a metric has as its own. It must be called with every metric
// that the user may see, before keeps.
func (s *selector) noteOwned(v *variable) {
	for i := 0; v.metric != nil && i < len(builtIn); i++ {
		if v.metric.own[builtIn[i]] != "" {
			s.owned[metricLabel{v.metric.name, builtIn[i]}] = true
		}
	}
}

// keeps applies the matchers of built-in labels to a metric. If one of its series has such a label as its
// own, the other series lack that label, as in Prometheus.
func (s *selector) keeps(v *variable) bool {
	if v.metric == nil {
		return v.kind != archive.KindReceived || !s.ownNames[v.Name]
	}
	for i := 0; len(s.owned) > 0 && i < len(builtIn); i++ {
		v.metric.owns[i] = s.owned[metricLabel{v.metric.name, builtIn[i]}]
	}
	placed := v.matches(s.path) && v.matches(s.context)
	return placed && (!s.mayOwn || v.matches(s.tags))
}
