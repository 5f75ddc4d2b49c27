package cabling

import (
	"cmp"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// How far the traffic of a port can be trusted, from best to worst.
const (
	trafficGood    = "good"
	trafficStale   = "stale" // the last known; the device or its site does not answer
	trafficUnknown = "unknown"
)

// traffic is the load of a port. An unknown figure has no value, so that it is not mistaken for zero.
type traffic struct {
	quality               string
	in, out               model.Value // bit/s
	inPercent, outPercent model.Value // of the speed
	speed                 model.Value // bit/s
	sampled               model.Time
	link                  string // ifOperStatus, if it is current
}

// rateVariables are the variables whose samples the method rates expects, in this order.
var rateVariables = [...]string{"in_rate", "out_rate", "in_utilization", "out_utilization"}

func (r reader) traffic(port *tree.Context) traffic {
	var samples [len(rateVariables)]model.Sample
	for i, name := range rateVariables {
		samples[i] = r.sample(port.Path, name)
	}
	t := r.rates(port, samples[:])
	r.readLink(&t, port)
	return t
}

// readLink adds the state and the speed of a port's link.
func (r reader) readLink(t *traffic, port *tree.Context) {
	if s := r.visible(port, variableOperStatus, model.TypeString); s.Quality.Level == model.Good {
		t.link = s.Value.Text()
	}
	if speed := r.value(port, "speed", model.TypeInt64); speed.Int64() > 0 {
		t.speed = model.Float64(float64(speed.Int64()))
	}
}

// rates returns the traffic of a port without what readLink adds. It does not call the tree.
func (r reader) rates(port *tree.Context, samples []model.Sample) traffic {
	t := traffic{quality: trafficUnknown}
	current := true
	read := func(i int, factor float64) model.Value {
		s := &samples[i]
		r.redact(s, port, rateVariables[i], model.TypeFloat64)
		n := s.Value.Float64() * factor
		plausible := n >= 0 && n < 1e18
		if s.Value.IsNone() || s.Quality.Reason == model.ReasonRange || !plausible {
			return model.Value{}
		}
		current = current && s.Quality.Level == model.Good
		t.sampled = s.Source
		return model.Float64(n)
	}

	in, out := read(0, 8), read(1, 8)
	if in.IsNone() && out.IsNone() {
		return t
	}
	t.in = in
	t.out = out
	t.inPercent = read(2, 1)
	t.outPercent = read(3, 1)
	t.quality = trafficStale
	if current {
		t.quality = trafficGood
	}
	return t
}

// greater returns the greater of two values, or none if both are unknown.
func greater(a, b model.Value) model.Value {
	if compareKnown(a, b) < 0 {
		return b
	}
	return a
}

// compareKnown orders numbers, with an unknown one below all others.
func compareKnown(a, b model.Value) int {
	number := func(v model.Value) float64 {
		if v.IsNone() {
			return -1
		}
		return v.Float64()
	}
	return cmp.Compare(number(a), number(b))
}

// busierFirst orders by the utilization of the busier direction, then by its rate. Stale and
// unknown traffic follows all that is current; the names of the qualities sort in that order.
func busierFirst(a, b *traffic) int {
	return cmp.Or(cmp.Compare(a.quality, b.quality),
		compareKnown(greater(b.inPercent, b.outPercent), greater(a.inPercent, a.outPercent)),
		compareKnown(greater(b.in, b.out), greater(a.in, a.out)))
}

// trafficColumns are the columns of traffic.cells, given the names of the two directions.
func trafficColumns(in, out string) []model.Column {
	columns := textColumns("traffic link")
	for _, name := range []string{in + "_bps", out + "_bps", in + "_percent", out + "_percent", "speed"} {
		columns = append(columns, model.Column{Name: name, Type: model.TypeFloat64})
	}
	return append(columns, model.Column{Name: "sampled", Type: model.TypeTime})
}

func (t *traffic) cells() []model.Value {
	sampled := model.Value{}
	if t.quality != trafficUnknown {
		sampled = controller.InstantOrNone(t.sampled)
	}
	return append(texts(t.quality, t.link), t.in, t.out, t.inPercent, t.outPercent, t.speed, sampled)
}

// cableTraffic returns the load of a cable as seen from its end a. It uses the measurements at b if
// those are better, as when a does not answer.
func (r reader) cableTraffic(a, b model.Path) traffic {
	ends := [2]traffic{{quality: trafficUnknown}, {quality: trafficUnknown}}
	for i, path := range []model.Path{a, b} {
		if c, exists := r.tree.Lookup(path); exists && !path.IsRoot() {
			ends[i] = r.traffic(&c)
		}
	}
	t, far := ends[0], ends[1]
	gaps := func(t traffic) (n int) {
		for _, v := range []model.Value{t.in, t.out, t.inPercent, t.outPercent} {
			if v.IsNone() {
				n++
			}
		}
		return n
	}
	if cmp.Or(cmp.Compare(far.quality, t.quality), gaps(far)-gaps(t)) < 0 {
		t = far
		t.in, t.out = far.out, far.in
		t.inPercent, t.outPercent = far.outPercent, far.inPercent
	}
	if t.link = cmp.Or(ends[0].link, far.link); t.link == "up" {
		t.link = cmp.Or(far.link, t.link)
	}
	return t
}
