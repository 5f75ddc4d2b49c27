package mqtt

import (
	"slices"
	"strconv"
	"strings"

	"banyan/devices"
	"banyan/model"
)

// page is one context of a unit. A schema is limited in size, so the metrics of a large birth continue
// in children of the first page: metrics-2, metrics-3 and so on.
type page struct {
	schema *model.Schema
	last   []devices.Update // last update of each variable

	to     devices.Publisher // publisher for the current connection
	placed *model.Schema     // the schema that the page's context was created with
}

// slot is the page and the variable that show a metric. A metric keeps its slot across births and restarts.
type slot struct {
	page     int
	variable string
}

const (
	pagePrefix = "metrics-"
	maxPages   = 1000

	// A variable takes at most variableOverhead bytes of an encoded schema beyond its texts.
	variableOverhead = 16
	pageBytes        = model.MaxSchemaBytes - 512
)

var onlineVariable = model.Variable{Name: "online", Type: model.TypeBool, Description: "Whether it is online; false after its death message."}

func pageSegment(number int) string { return pagePrefix + strconv.Itoa(number+1) }

func storedSchemas(above devices.Publisher) map[string]*model.Schema {
	schemas := map[string]*model.Schema{}
	for _, child := range devices.StoredChildren(above) {
		schemas[child.Segment] = child.Schema
	}
	return schemas
}

// restore reads the slots out of the stored schemas, where a variable's description is its metric.
func (u *unit) restore(above devices.Publisher, first *model.Schema) error {
	if first == nil {
		return nil
	}
	to, err := above.Child(u.segment, u.name, first)
	if err != nil {
		return err
	}
	u.pages, u.slots = nil, map[string]slot{}
	more := storedSchemas(to)
	for schema := first; schema != nil; schema = more[pageSegment(len(u.pages))] {
		for _, v := range schema.Variables {
			if v.Name != onlineVariable.Name {
				u.slots[v.Description] = slot{len(u.pages), v.Name}
			}
		}
		u.pages = append(u.pages, &page{schema: schema})
	}
	return nil
}

// draft collects the variables of a page during layOut.
type draft struct {
	variables []model.Variable
	metrics   []*birthMetric
	bytes     int
}

func (d *draft) add(b *birthMetric, name string) bool {
	t := valueType(b.datatype)
	v := model.Variable{Name: name, Type: t, Unit: b.unit, Description: describe(b.name), Writable: t != model.TypeTable, Right: model.RightConfigure}
	size := len(v.Name) + len(v.Unit) + len(v.Description) + variableOverhead
	if len(d.variables)+1 >= model.MaxSchemaEntries || d.bytes+size > pageBytes {
		return false
	}
	d.variables = append(d.variables, v)
	d.metrics = append(d.metrics, b)
	d.bytes += size
	return true
}

// layOut gives each metric a variable: the one that it had, or a new one on the first page with capacity.
func (u *unit) layOut(metrics []*birthMetric) {
	names := u.nameAll(metrics)
	drafts := make([]draft, maxPages)
	var homeless []int
	for i, b := range metrics {
		if known, ok := u.slots[describe(b.name)]; !ok || !drafts[known.page].add(b, names[i]) {
			homeless = append(homeless, i)
		}
	}
	number := 0
	for _, i := range homeless {
		for !drafts[number].add(metrics[i], names[i]) {
			number++ // stays in range: maxPages pages hold maxOfUnit metrics of maximum size
		}
		u.slots[describe(metrics[i].name)] = slot{number, names[i]}
	}
	for len(drafts) > 1 && len(drafts[len(drafts)-1].variables) == 0 {
		drafts = drafts[:len(drafts)-1]
	}
	for len(u.pages) < len(drafts) {
		u.pages = append(u.pages, &page{})
	}
	u.pages = u.pages[:len(drafts)]
	for i := range drafts {
		u.pages[i].adopt(&drafts[i])
	}
}

// adopt gives the page a draft's variables. The schema is kept if only their order has changed.
func (p *page) adopt(d *draft) {
	variables := append([]model.Variable{onlineVariable}, d.variables...)
	byName := func(a, b model.Variable) int { return strings.Compare(a.Name, b.Name) }
	sorted := func(list []model.Variable) []model.Variable { return slices.SortedFunc(slices.Values(list), byName) }
	if p.schema == nil || !slices.Equal(sorted(p.schema.Variables), sorted(variables)) {
		p.schema = &model.Schema{Kind: KindSparkplug, Description: "A Sparkplug B edge node, or a device of one, as its birth declared it.", Variables: variables}
		p.last = nil
	}
	index := make(map[string]int, len(variables))
	for i := range p.schema.Variables {
		index[p.schema.Variables[i].Name] = i
	}
	for i, b := range d.metrics {
		b.page, b.variable = p, index[d.variables[i].Name]
	}
}

// place makes the unit's contexts, and removes pages that it no longer has.
func (u *unit) place(above devices.Publisher) error {
	segments := []string{devices.SegmentAvailability}
	for number, p := range u.pages {
		segment, label := u.segment, u.name
		if number > 0 {
			above = u.pages[0].to
			segment = pageSegment(number)
			label = "Metrics, part " + strconv.Itoa(number+1)
			segments = append(segments, segment)
		}
		if p.to != nil && p.placed == p.schema {
			continue
		}
		to, err := above.Child(segment, label, p.schema)
		if err != nil {
			u.detach()
			return err
		}
		p.to, p.placed = to, p.schema
	}
	if len(devices.StoredChildren(u.pages[0].to)) > 0 {
		u.pages[0].to.Keep(segments)
	}
	return nil
}

// detach forgets the publishers.
func (u *unit) detach() {
	u.status = unitStatus{}
	for _, p := range u.pages {
		p.to = nil
	}
}
