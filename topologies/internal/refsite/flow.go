package refsite

import (
	"math"
	"time"
)

// Classes of traffic. Each has its own bursts, so no counter of a port follows from another one.
const (
	bulk = iota
	interactive
	multicast
	broadcast
)

// classes have an average share of the octets, and a packet size.
var classes = [...]struct{ share, size float64 }{
	bulk:        {0.92, 1400},
	interactive: {0.073, 100},
	multicast:   {0.006, 200},
	broadcast:   {0.001, 70},
}

// volume is the octets of each class in one direction.
type volume [len(classes)]float64

func (v volume) plus(other volume) volume {
	for class := range v {
		v[class] += other[class]
	}
	return v
}

func (v volume) octets() float64           { return v[bulk] + v[interactive] + v[multicast] + v[broadcast] }
func (v volume) packets(class int) float64 { return v[class] / classes[class].size }
func (v volume) unicasts() float64         { return v.packets(bulk) + v.packets(interactive) }
func (v volume) multicasts() float64       { return v.packets(multicast) }
func (v volume) broadcasts() float64       { return v.packets(broadcast) }

// flow is the traffic between two times. Average rates are spread from 10 kB/s to 10 MB/s, so the
// highest burst stays below half of the line rate.
func flow(seed uint64, from, to time.Time) (v volume) {
	rate := 1e4 * math.Pow(1000, random(seed, 0))
	first := activity(seed, from)
	last := activity(seed, to)

	for class := range v {
		own := seed + uint64(class)<<32
		v[class] = rate * classes[class].share * (bursts(own, last) - bursts(own, first))
	}
	return v
}

// bursts is a cumulative, bursty function of time. On average it grows by 1 per unit of at, and
// always by 0.1 to 3.1. A tenth of the growth is steady. The rest comes in bursts of seconds to
// minutes, one somewhere in each period.
func bursts(seed uint64, at float64) float64 {
	sum := 0.1 * at
	for _, period := range [...]float64{17, 71, 310} {
		seed += 1 << 40
		step, part := math.Modf(at/period + random(seed, 0))
		width := 0.3 + 0.2*random(seed, 2*uint64(step))
		start := (1 - width) * random(seed, 2*uint64(step)+1)
		sum += 0.3 * period * (step + min(max((part-start)/width, 0), 1))
	}
	return sum
}
