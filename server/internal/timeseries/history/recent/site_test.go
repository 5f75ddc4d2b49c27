package recent

import (
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"testing"

	"banyan/model"
	"banyan/tree"
)

// On every second port of the reference site, 8 counters move, and so do their rates and two utilizations.
const modelPorts, portVariables, portCounters = 12, 49, 8

// portRig is a consumer of a few ports.
type portRig struct {
	*rig
	rng    *rand.Rand
	counts [modelPorts][portCounters]int64
}

func newPortRig(t *testing.T, budget int64) *portRig {
	r := &portRig{rig: newRig(t, 0, 0, budget), rng: rand.New(rand.NewPCG(1, 2))}
	schema := &model.Schema{Kind: "port"}
	for i := range portVariables {
		v := model.Variable{Name: fmt.Sprint("v", i), Type: model.TypeFloat64}
		if i < portCounters {
			v.Type = model.TypeInt64
		}
		schema.Variables = append(schema.Variables, v)
	}

	r.mountContexts(modelPorts, schema)
	return r
}

// pollAfter publishes the busy ports some seconds later, with jitter, and lets the copy look.
func (r *portRig) pollAfter(seconds int64) {
	passed := float64(seconds) + 0.2*(r.rng.Float64()-0.5)
	r.now += int64(math.Round(1000 * passed))
	now := model.Time(r.now * 1e6)

	var batch tree.Batch
	for port := 0; port < modelPorts; port += 2 {
		add := func(variable int, v model.Value) {
			batch.Add(r.contexts[port].Slots.First+tree.Slot(variable), model.Sample{Value: v, Source: now, Owner: now})
		}
		speed := 1e4 * math.Pow(1000, float64(port+1)/modelPorts)
		for i := range portCounters {
			share := [...]float64{1, 0.97 / 700, 0.02 / 700, 0.01 / 700}[i/2]
			grown := math.Round(speed * share * passed * 2 * r.rng.Float64())
			r.counts[port][i] += int64(grown)
			add(i, model.Int64(r.counts[port][i]))
			add(portCounters+i, model.Float64(grown/passed))
			if i < 2 {
				add(2*portCounters+i, model.Float64(grown/passed*8/1e9*100))
			}
		}
	}
	r.tree.Publish(&batch)
	r.Look(r.t.Context())
}

// TestWritesOfASite prints the bytes for each variable that the copy saves on its second day.
// BANYAN_SITE has the site's variables and the seconds between polls. A few ports stand for the site,
// with their share of the default budget.
func TestWritesOfASite(t *testing.T) {
	var variables, seconds int64
	if _, err := fmt.Sscan(os.Getenv("BANYAN_SITE"), &variables, &seconds); err != nil {
		t.Skip("make bench ONLY=P16 runs it")
	}
	const modelled = modelPorts * portVariables
	r := newPortRig(t, (64<<20)*modelled/variables)

	for r.now < start+retention {
		r.pollAfter(seconds)
	}

	written := 0
	for r.now < start+2*retention {
		before := r.file.saved
		r.pollAfter(seconds)
		if r.file.saved.After(before) {
			written += r.file.size
		}
	}
	fmt.Println("daily:", written/modelled)
}
