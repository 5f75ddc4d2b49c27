package profiles

import (
	"maps"
	"slices"
	"time"

	"banyan/internal/text/yamlfile"
	"banyan/model"

	"go.yaml.in/yaml/v4"
)

const maxConfirmWithin = 5 * time.Minute

// IsPulse reports whether writing this value triggers an action, so that the point need not read
// back the same value.
func (p *Point) IsPulse(value model.Value) bool {
	name := value.String()
	if value.Type() == model.TypeInt64 {
		name = p.Values[value.Int64()]
	}
	return p.Pulse || slices.Contains(p.Pulses, name)
}

// pulse reads the key "pulse", which is a boolean or a list of value names.
func (p *parser) pulse(point *Point, n *yaml.Node, what string) {
	if p.Resolve(n).Kind != yaml.SequenceNode {
		point.Pulse = p.Truth(n, "pulse of "+what)
		return
	}
	items, _ := p.List(n, "pulse of "+what)
	for _, item := range items {
		if name, ok := p.Text(item, "a pulse of "+what); ok {
			point.Pulses = append(point.Pulses, name)
		}
	}
}

// checkPulses checks that each pulse names a value. It runs after all keys of a point are read.
func (p *parser) checkPulses(point *Point, at *yaml.Node) {
	for _, name := range point.Pulses {
		if names := slices.Sorted(maps.Values(point.Values)); !slices.Contains(names, name) {
			p.Add(yamlfile.MarkOf(at), "list names from its key values, or write pulse: true", "the pulse %.80q is not a value of %s", name, point.Name)
		}
	}
}

func (p *parser) confirmWithin(e yamlfile.Entry, text string) time.Duration {
	within, err := model.ParseDuration(text)
	if err != nil || within <= 0 || within > maxConfirmWithin {
		p.Add(yamlfile.MarkOf(e.Value), "write a duration of at most 5m, like 20s", "confirm_within cannot be %.80q", text)
	}
	return within
}
