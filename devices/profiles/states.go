package profiles

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"banyan/internal/text/yamlfile"
	"banyan/model"
)

var plainNames = regexp.MustCompile(`^[\w-]+(\|[\w-]+)*$`)

// Matches returns a CEL expression that is true if pattern matches the point's whole value,
// ignoring case. variable is the value's name in the expression. A pattern that only lists value
// names becomes a list, which is easier to read and faster than a regular expression.
func (p *Point) Matches(variable, pattern string) string {
	if !p.listable(pattern) {
		return fmt.Sprintf(`(%[1]s == null ? "" : string(%[1]s)).matches(%[2]q)`, variable, "(?is)^(?:"+pattern+")$")
	}
	var list []string
	for name := range strings.SplitSeq(pattern, "|") {
		name, _ = p.state(name)
		list = append(list, strconv.Quote(name))
	}
	return fmt.Sprintf("(%s in [%s])", variable, strings.Join(list, ", "))
}

func (p *Point) listable(pattern string) bool {
	return p.Type == model.TypeString && p.Values != nil && plainNames.MatchString(pattern)
}

// state returns a value name in the point's own spelling. A number is accepted as it is, because
// unnamed values are reported as numbers.
func (p *Point) state(name string) (spelt string, known bool) {
	for _, have := range slices.Sorted(maps.Values(p.Values)) {
		if strings.EqualFold(have, name) {
			return have, true
		}
	}
	_, err := strconv.ParseInt(name, 10, 64)
	return name, err == nil
}

// watched returns the point or column that a check names. For a variable that the driver derives,
// it returns a Point with only a name.
func (p *Profile) watched(table, name string) *Point {
	points := p.Points
	if at := slices.IndexFunc(p.Tables, func(t Table) bool { return t.Name == table }); at >= 0 {
		points = p.Tables[at].Columns
	}
	if point, found := find(points, name); found {
		return point
	}
	return &Point{Name: name}
}

// healthyStates converts the key "ok" of a check to an expression, and reports errors.
func (p *Profile) healthyStates(s *Source, k *checkKeys) string {
	if k.OK == "" {
		return ""
	}
	if _, err := regexp.Compile(k.OK); err != nil {
		s.Fault("ok", "write the healthy states, like normal|standby; a condition belongs in ok_when", "%v", err)
		return ""
	}
	point := p.watched(k.Table, k.Value)
	for name := range strings.SplitSeq(k.OK, "|") {
		if _, known := point.state(name); !known && point.listable(k.OK) {
			s.Fault("ok", yamlfile.DidYouMean(name, slices.Sorted(maps.Values(point.Values))), "%s has no state %.80q", point.Name, name)
		}
	}
	return point.Matches("value", k.OK)
}
