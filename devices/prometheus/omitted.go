package prometheus

import (
	"maps"

	"banyan/devices"
	"banyan/model"
)

// omitted collects the series of a layout that PromQL does not get because of a limit.
type omitted struct {
	target    *target // nil if the labels are not known
	count     int
	postponed int // how many of them only wait for a later poll
	metrics   []string
	labels    map[string]string // the target's labels that all of them have
}

func (o *omitted) add(f *family, list []*series) {
	if len(list) == 0 {
		return
	}
	if o.count == 0 && o.target != nil {
		o.labels = maps.Clone(o.target.labels)
	}
	o.count += len(list)

	switch f.shape {
	case shapeHistogram:
		o.metrics = append(o.metrics, f.name+"_bucket", f.name+"_sum", f.name+"_count")
	case shapeSummary:
		o.metrics = append(o.metrics, f.name, f.name+"_sum", f.name+"_count")
	default:
		o.metrics = append(o.metrics, f.name)
	}

	if len(o.labels) > 0 && o.target.honors() {
		for _, s := range list {
			maps.DeleteFunc(o.labels, func(name, _ string) bool { return s.labels.Has(name) })
		}
	}
}

// reportOmitted publishes what the last successful scrape has left out.
func (d *device) reportOmitted(at model.Time) {
	if d.target.to == nil {
		return
	}

	var text devices.LeftOut
	if d.series != nil {
		text = d.series.omitted
	}
	d.target.to.Publish([]devices.Update{{Variable: len(targetSchema.Variables) - 1, Value: model.String(string(text)), Source: at}})
}
