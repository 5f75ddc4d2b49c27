package series

import (
	"maps"
	"slices"
	"strings"

	"banyan/proto/apiv1"

	"github.com/prometheus/prometheus/promql/parser"
)

const (
	labelName   = "__name__"
	labelSource = "banyan_source" // the device or receiver of a scraped or pushed series
)

// pathOf returns the label "path", unless an exporter set it to something else, such as a URL path.
func pathOf(labels map[string]string) string {
	path := labels["path"]
	foreign := labels["node_id"] == "" && labels["job"]+labels["instance"] != ""
	if foreign && !strings.Contains(path, "/devices/") && !strings.Contains(path, "/metrics/") {
		return ""
	}
	return path
}

// withoutOrigin returns the labels of a series without those that say where it is stored.
func withoutOrigin(labels map[string]string) map[string]string {
	all := labels["node_id"] != ""
	labels = maps.Clone(labels)
	maps.DeleteFunc(labels, func(name, _ string) bool {
		return name == labelSource || all && slices.Contains([]string{"path", "kind", "node", "node_id"}, name)
	})
	return labels
}

// filters reports whether a query leaves out series by a comparison.
func filters(text string) (found bool) {
	if expression, err := parser.NewParser(parser.Options{}).ParseExpr(text); err == nil {
		parser.Inspect(expression, func(node parser.Node, _ []parser.Node) error {
			if b, is := node.(*parser.BinaryExpr); is {
				compares := b.Op.IsComparisonOperator() && !b.ReturnBool
				found = found || compares || b.Op == parser.LUNLESS
			}
			return nil
		})
	}
	return found
}

// agree reports whether two series have the same values for the labels that both have. An input
// that agrees with a result may have fed it.
func agree(a, b map[string]string) bool {
	for name, value := range a {
		if other, has := b[name]; has && other != value && name != "__name__" {
			return false
		}
	}
	return true
}

// Set is a set of series, indexed by the labels path and instance so that most lookups visit only a
// few.
type Set map[[2]string][]map[string]string

// indexed lists the labels that a Set is indexed by. The entry for "" holds all series.
var indexed = []string{"path", "instance", ""}

// Add adds a series.
func (s Set) Add(labels map[string]string) {
	for _, name := range indexed {
		key := [2]string{name, labels[name]}
		s[key] = append(s[key], labels)
	}
}

// with adds the series of an answer. s may be nil.
func (s Set) with(all []*apiv1.QuerySeries) Set {
	if s == nil {
		s = Set{}
	}
	for _, result := range all {
		s.Add(result.GetLabels())
	}
	return s
}

// each visits the series that agree with labels.
func (s Set) each(labels map[string]string, visit func(map[string]string)) {
	lists := [2][]map[string]string{s[[2]string{}]}
	if i := slices.IndexFunc(indexed, func(name string) bool { return labels[name] != "" }); i >= 0 {
		name := indexed[i]
		lists = [2][]map[string]string{s[[2]string{name, labels[name]}], s[[2]string{name, ""}]}
	}
	for _, list := range lists {
		for _, other := range list {
			if agree(labels, other) {
				visit(other)
			}
		}
	}
}

// Agreeing counts the series that agree with these labels.
func (s Set) Agreeing(labels map[string]string) (n int) {
	s.each(labels, func(map[string]string) { n++ })
	return n
}

// has reports whether the set has a series, with or without the labels that say where it is stored.
func (s Set) has(labels map[string]string) (found bool) {
	s.each(labels, func(other map[string]string) {
		found = found || other[labelName] == labels[labelName] && maps.Equal(withoutOrigin(other), withoutOrigin(labels))
	})
	return found
}
