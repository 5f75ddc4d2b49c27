package ruleapi

import (
	"fmt"
	"net/url"
	"slices"

	"banyan/server/internal/alerting/alerts/series"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql/parser"
)

// filter has the parameters that select rules.
type filter struct {
	form      url.Values
	selectors [][]*labels.Matcher // of a rule's own labels
}

func newFilter(form url.Values) (filter, error) {
	if only := form.Get("type"); !slices.Contains([]string{"", "alert", "record"}, only) {
		return filter{}, fmt.Errorf("type is alert or record, not %.40q", only)
	}
	selectors, err := parser.NewParser(parser.Options{}).ParseMetricSelectors(form["match[]"])
	return filter{form, selectors}, err
}

func (f filter) selects(r *series.Status) bool {
	if only := f.form.Get("type"); only != "" && r.Recording != (only == "record") {
		return false
	}

	file, group := placeOf(r)
	for parameter, text := range map[string]string{"rule_name[]": r.Name, "rule_group[]": group, "file[]": file} {
		if f.form.Has(parameter) && !slices.Contains(f.form[parameter], text) {
			return false
		}
	}

	own := labels.FromMap(r.Labels)
	return len(f.selectors) == 0 || slices.ContainsFunc(f.selectors, func(s []*labels.Matcher) bool { return labels.Selector(s).Matches(own) })
}
