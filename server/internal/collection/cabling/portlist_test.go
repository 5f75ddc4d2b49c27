package cabling

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"banyan/access"
	"banyan/devices"
	"banyan/internal/testing/seedtest"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// TestPortsAreTheFirstOfAll compares the listing with one that reads and authorizes each variable
// by itself, and sorts all ports.
func TestPortsAreTheFirstOfAll(t *testing.T) {
	live, switches := randomSwitches(seedtest.Rand(t))
	live.SetOverlay(tree.Overlay{Path: switches[2], Since: 1})
	decider, principals := confinedPrincipals(t)
	module := &Topology{Config: Config{Env: controller.Env{Tree: live, Name: "hq"}, Decider: func() *access.Decider { return decider }}}

	for _, who := range principals {
		v := &viewer{decider: decider, who: who}
		plain := reader{live, func(c *tree.Context, name string) bool { return v.may(c.Path, c.Schema.Kind, name) }}
		all, notCurrent := listPlainly(plain, switches)
		if len(all) < 20 {
			t.Fatalf("%v sees only %d ports", who, len(all))
		}

		for _, limit := range []int{0, 1, 7, len(all) - 1, len(all), math.MaxInt} {
			got, err := module.ports(t.Context(), who, selection{}, limit)
			if err != nil || got.total != len(all) || got.notCurrent != notCurrent {
				t.Fatalf("%v, limit %d: %d of %d are not current, want %d of %d; %v", who, limit, got.notCurrent, got.total, notCurrent, len(all), err)
			}
			if want := all[:min(len(all), cmp.Or(limit, len(all)))]; !slices.EqualFunc(got.ports.Rows, want, slices.Equal) {
				t.Fatalf("%v, limit %d: got %v, want %v", who, limit, got.ports.Rows, want)
			}
		}
	}
}

func listPlainly(r reader, switches []model.Path) (rows [][]model.Value, notCurrent int) {
	var all []*tree.Context
	for _, device := range switches {
		all = append(all, r.rows(device, tableInterfaces)...)
	}
	slices.SortStableFunc(all, func(a, b *tree.Context) int { return busierFirst(new(r.traffic(a)), new(r.traffic(b))) })

	for _, c := range all {
		if r.text(c, "name") == "" || r.text(c, "type") == "softwareLoopback" {
			continue
		}
		load := r.traffic(c)
		if load.quality != trafficGood {
			notCurrent++
		}
		names := texts("hq", c.Path.Parent().Parent().String(), "", r.text(c, "name"), r.text(c, "alias"), c.Path.String())
		rows = append(rows, append(names, load.cells()...))
	}
	return rows, notCurrent
}

// randomSwitches makes ports with many ties, and with values that are missing, stale or implausible.
func randomSwitches(random *rand.Rand) (live *tree.Tree, switches []model.Path) {
	device := &model.Schema{Kind: "snmp", Variables: []model.Variable{{Name: devices.VariableLastPollDuration}, {Name: devices.VariableStateSince}}}
	row := &model.Schema{Kind: "snmp.interfaces", Hash: model.SchemaHash{1}}
	var choices [][]model.Value
	declare := func(name string, values ...model.Value) {
		row.Variables = append(row.Variables, model.Variable{Name: name, Type: values[0].Type()})
		choices = append(choices, append(values, model.Value{}))
	}
	declare("name", texts("a", "b", "c", "d")...)
	declare("alias", texts("desk", "uplink")...)
	declare("type", texts("ethernetCsmacd", "other", "softwareLoopback")...)
	declare("oper_status", texts("up", "down")...)
	declare("speed", model.Int64(1e9))
	for _, name := range []string{"in_rate", "out_rate", "in_utilization", "out_utilization"} {
		declare(name, model.Float64(0), model.Float64(5), model.Float64(9), model.Float64(math.NaN()))
	}

	live = tree.New(tree.Config{})
	create := func(path string, schema *model.Schema) tree.Put {
		puts := []tree.Put{{ID: model.ContextID{Number: random.Uint64()}, Path: model.MustPath(path), Schema: schema}}
		live.Apply(puts, nil)
		return puts[0]
	}
	var batch tree.Batch
	for i := range 8 {
		switches = append(switches, create(fmt.Sprint("/devices/s", i), device).Path)
		for j := range 24 {
			first := create(fmt.Sprintf("/devices/s%d/interfaces/p%d", i, j), row).Slots.First
			for v, values := range choices {
				sample := model.Sample{Value: values[random.IntN(len(values))], Source: model.Time(v + 1)}
				if random.IntN(10) == 0 {
					sample.Quality = model.QualityStale
				}
				batch.Add(first+tree.Slot(v), sample)
			}
		}
	}
	live.Publish(&batch)
	return live, switches
}

// confinedPrincipals returns a user who lacks some ports, and a peer that lacks some variables.
func confinedPrincipals(t *testing.T) (*access.Decider, []access.Principal) {
	policy, policyErr := access.NewPolicy([]access.Rule{
		{Pattern: model.MustPattern("/devices/s1/**")}, {Pattern: model.MustPattern("/devices/*/interfaces/p3")},
		{Pattern: model.Everything, Right: model.RightView},
	})
	export := access.WholeTree("all", model.RightView)
	export.Hide = []access.Hidden{{Name: "out_utilization"}, {Name: "alias"}}
	exported, exportErr := access.NewSelection(export, access.Areas{})
	decider, err := access.New(access.Config{
		Node: "hq", People: map[string]*access.Policy{"ann": policy},
		Grants: map[string]*access.Grant{"up": {Node: "up", Exports: []*access.Selection{exported}}},
	})
	if err := errors.Join(policyErr, exportErr, err); err != nil {
		t.Fatal(err)
	}
	return decider, []access.Principal{
		{Chain: access.Chain{Person: access.Person{Name: "ann"}}},
		{Link: "up", Chain: access.Chain{Hops: []access.Hop{{Node: "up"}}}},
	}
}
