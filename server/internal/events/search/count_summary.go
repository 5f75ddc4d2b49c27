package search

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"banyan/model"
	"banyan/proto/apiv1"
)

// minPeriod is the shortest time bucket. Longer ones are multiples of it.
const minPeriod = time.Second

// countedBy lists what events can be grouped by, besides their fields.
var countedBy = []string{"severity", "source", "name", "path", "node"}

// Check validates the grouping options.
func (c *Census) Check() error {
	isField := func(name string) bool { return strings.HasPrefix(name, fieldPrefix) && len(name) > len(fieldPrefix) }
	switch {
	case c.By != "" && !isField(c.By) && !slices.Contains(countedBy, c.By):
		return model.Errorf(model.KindInvalid, "cannot group events by %.40q: use %s, or a field like fields.level", c.By, strings.Join(countedBy, ", "))
	case c.Of != "" && !isField(c.Of):
		return model.Errorf(model.KindInvalid, "%.40q is not an event field: use one like fields.level", c.Of)
	case c.Every != 0 && (c.Every < minPeriod || c.Every%minPeriod != 0):
		return model.Errorf(model.KindInvalid, "cannot count events every %s: use whole seconds", c.Every)
	}
	return nil
}

// group holds the events with one value in one time bucket.
type group struct {
	count uint64
	sizes map[int32]uint64
}

// Summary merges the classes that were kept apart only for access checks.
func (c *Census) Summary(t *Tally, filter *Filter, limit int) *apiv1.CountResponse {
	out := &apiv1.CountResponse{Approximate: t.Cut}
	values, totals := map[string]map[int64]*group{}, map[string]uint64{}
	for class, count := range t.Counts {
		out.Total += count
		if class.Others {
			out.Approximate = true
			continue
		}
		value := c.valueOf(&class, filter)
		if values[value] == nil {
			values[value] = map[int64]*group{}
		}
		g := values[value][class.Period]
		if g == nil {
			g = &group{sizes: map[int32]uint64{}}
			values[value][class.Period] = g
		}
		g.count += count
		g.sizes[class.Size] += count
		totals[value] += count
	}
	out.Values = uint64(len(totals))
	order := slices.SortedFunc(maps.Keys(totals), func(a, b string) int { return cmp.Or(cmp.Compare(totals[b], totals[a]), strings.Compare(a, b)) })
	for _, value := range order[:min(len(order), limit)] {
		for _, period := range slices.Sorted(maps.Keys(values[value])) {
			g := values[value][period]
			row := &apiv1.EventCount{Value: value, Count: g.count}
			if c.Every > 0 {
				row.Time = model.Time(period * int64(c.Every)).String()
			}
			if c.Of != "" {
				row.Sizes = percentilesOf(g)
			}
			out.Counts = append(out.Counts, row)
		}
	}
	return out
}

// valueOf returns the value by which a class is grouped.
func (c *Census) valueOf(class *model.EventClass, filter *Filter) string {
	switch c.By {
	case "severity":
		return class.Severity.String()
	case "name":
		return class.Name
	case "path":
		return filter.countedPath(class.Context)
	case "node":
		return c.ownerOf(class.Context)
	}
	return class.Value
}

// ownerOf returns the name of the node that owns a context.
func (c *Census) ownerOf(id model.ContextID) string {
	paths := c.Node.Tree.ByID(id)
	if len(paths) == 0 && id.Node != c.Node.ID {
		return GoneContext
	}
	if at, exists := c.Node.Tree.Lookup(cmp.Or(paths...)); exists && len(at.Route) > 0 {
		return at.Route[len(at.Route)-1].Name
	}
	return c.Node.Name
}

// percentilesOf computes the minimum, maximum and percentiles from a histogram.
func percentilesOf(g *group) *apiv1.Sizes {
	classes := slices.Sorted(maps.Keys(g.sizes))
	percentile := func(share float64) float64 {
		passed := uint64(0)
		for _, class := range classes {
			passed += g.sizes[class]
			if float64(passed) >= share*float64(g.count) {
				return sizeOfClass(class)
			}
		}
		return sizeOfClass(classes[len(classes)-1])
	}
	return &apiv1.Sizes{Least: sizeOfClass(classes[0]), Median: percentile(0.5), MostOfTen: percentile(0.9), MostOfHundred: percentile(0.99), Most: sizeOfClass(classes[len(classes)-1])}
}
