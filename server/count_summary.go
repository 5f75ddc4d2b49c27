package server

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"banyan/model"
	"banyan/proto/apiv1"
)

// leastPeriod is the shortest time that is counted apart. Longer ones have some of it.
const leastPeriod = time.Second

// countedBy is what events can be counted by besides their fields.
var countedBy = []string{"severity", "source", "name", "path", "node"}

// check refuses what cannot be counted.
func (c *census) check() error {
	isField := func(name string) bool { return strings.HasPrefix(name, fieldPrefix) && len(name) > len(fieldPrefix) }
	switch {
	case c.by != "" && !isField(c.by) && !slices.Contains(countedBy, c.by):
		return model.Errorf(model.KindInvalid, "events are not counted by %.40q: use %s, or a field like fields.level", c.by, strings.Join(countedBy, ", "))
	case c.of != "" && !isField(c.of):
		return model.Errorf(model.KindInvalid, "%.40q has no size: use a field like fields.level", c.of)
	case c.every != 0 && (c.every < leastPeriod || c.every%leastPeriod != 0):
		return model.Errorf(model.KindInvalid, "events are not counted every %s: whole seconds are", c.every)
	}
	return nil
}

// alike is what events have of one value within one time.
type alike struct {
	count uint64
	sizes map[int32]uint64
}

// summary puts together what was counted apart for the sake of rights only.
func (c *census) summary(t *tally, filter *eventFilter, limit int) *apiv1.CountResponse {
	out := &apiv1.CountResponse{Approximate: t.cut}
	values, totals := map[string]map[int64]*alike{}, map[string]uint64{}
	for class, count := range t.counts {
		out.Total += count
		if class.Others {
			out.Approximate = true
			continue
		}
		value := c.valueOf(&class, filter)
		if values[value] == nil {
			values[value] = map[int64]*alike{}
		}
		at := values[value][class.Period]
		if at == nil {
			at = &alike{sizes: map[int32]uint64{}}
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
			if c.every > 0 {
				one.Time = model.Time(period * int64(c.every)).String()
			}
			if c.of != "" {
				one.Sizes = sizesOf(at)
			}
			out.Counts = append(out.Counts, one)
		}
	}
	return out
}

// valueOf is by which value events of a class are counted.
func (c *census) valueOf(class *model.EventClass, filter *eventFilter) string {
	switch c.by {
	case "severity":
		return class.Severity.String()
	case "name":
		return class.Name
	case "path":
		return filter.pathOf(class.Context)
	case "node":
		return c.ownerOf(class.Context)
	}
	return class.Value
}

// ownerOf is what the node is called whose a context is.
func (c *census) ownerOf(of model.ContextID) string {
	paths := c.node.Tree.ByID(of)
	if len(paths) == 0 {
		return goneContext
	}
	if at, there := c.node.Tree.Lookup(paths[0]); there && len(at.Route) > 0 {
		return at.Route[len(at.Route)-1].Name
	}
	return c.node.Name
}

// sizesOf says how large numbers are by how many there are of each class.
func sizesOf(of *alike) *apiv1.Sizes {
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
