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
		at := values[value][class.Period]
		if at == nil {
			at = &group{sizes: map[int32]uint64{}}
			values[value][class.Period] = at
		}
		at.count += count
		at.sizes[class.Size] += count
		totals[value] += count
	}
	out.Values = uint64(len(totals))
	order := slices.SortedFunc(maps.Keys(totals), func(a, b string) int { return cmp.Or(cmp.Compare(totals[b], totals[a]), strings.Compare(a, b)) })
	for _, value := range order[:min(len(order), limit)] {
		for _, period := range slices.Sorted(maps.Keys(values[value])) {
			at := values[value][period]
			one := &apiv1.EventCount{Value: value, Count: at.count}
			if c.Every > 0 {
				one.Time = model.Time(period * int64(c.Every)).String()
			}
			if c.Of != "" {
				one.Sizes = sizesOf(at)
			}
			out.Counts = append(out.Counts, one)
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
func (c *Census) ownerOf(of model.ContextID) string {
	paths := c.Node.Tree.ByID(of)
	if len(paths) == 0 {
		return GoneContext
	}
	if at, there := c.Node.Tree.Lookup(paths[0]); there && len(at.Route) > 0 {
		return at.Route[len(at.Route)-1].Name
	}
	return c.Node.Name
}

// sizesOf computes the minimum, maximum and percentiles from a histogram.
func sizesOf(of *group) *apiv1.Sizes {
	classes := slices.Sorted(maps.Keys(of.sizes))
	at := func(share float64) float64 {
		passed := uint64(0)
		for _, class := range classes {
			if passed += of.sizes[class]; float64(passed) >= share*float64(of.count) {
				return sizeOfClass(class)
			}
		}
		return sizeOfClass(classes[len(classes)-1])
	}
	return &apiv1.Sizes{Least: sizeOfClass(classes[0]), Median: at(0.5), MostOfTen: at(0.9), MostOfHundred: at(0.99), Most: sizeOfClass(classes[len(classes)-1])}
}
