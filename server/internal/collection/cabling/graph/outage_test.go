package graph

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"banyan/internal/testing/seedtest"
	"banyan/model"
)

const second = model.Time(time.Second)

// wired joins devices that see each other over cables between the given nodes.
func wired(nodes int, cables ...[2]int) *Graph {
	devices := make([]*Device, nodes)
	for n := range devices {
		devices[n] = &Device{Agent: true, Chassis: fmt.Sprint("chassis-", n)}
	}
	for i, c := range cables {
		for side, near := range c {
			port := fmt.Sprint("port-", i, "-", side)
			devices[near].Sightings = append(devices[near].Sightings, Sighting{
				Protocol: "lldp", Port: port, PortID: port, Chassis: devices[c[1-side]].Chassis, RemotePort: fmt.Sprint("port-", i, "-", 1-side),
			})
		}
	}
	return Join(devices)
}

// paths calls visit with every path without a loop from the last node of path to a goal.
func paths(cables [][2]int, path []int, goal int, visit func([]int)) {
	at := path[len(path)-1]
	if at == goal {
		visit(path)
		return
	}
	for _, c := range cables {
		for side := range c {
			if c[side] == at && !slices.Contains(path, c[1-side]) {
				paths(cables, append(path, c[1-side]), goal, visit)
			}
		}
	}
}

// TestOutageAgainstAllPaths kills random switches of random networks, and compares the verdicts with
// an enumeration of all paths. A switch that is cut off is silent, and looks dead too.
func TestOutageAgainstAllPaths(t *testing.T) {
	random, hidden := seedtest.Rand(t), 0
	for range 3000 {
		nodes := 2 + random.IntN(7)
		cables := make([][2]int, random.IntN(nodes+4))
		for i := range cables {
			cables[i] = [2]int{random.IntN(nodes), random.IntN(nodes)}
		}
		roots, killed := []int{random.IntN(nodes), random.IntN(nodes)}[:1+random.IntN(2)], make([]bool, nodes)
		for n := range killed {
			killed[n] = random.IntN(4) == 0
		}
		connected, open := make([]bool, nodes), make([]bool, nodes)
		blockers := make([][]int, nodes) // the first killed switch on each path
		for n := range nodes {
			for _, root := range roots {
				paths(cables, []int{root}, n, func(path []int) {
					first := slices.IndexFunc(path[:len(path)-1], func(m int) bool { return killed[m] })
					if connected[n], open[n] = true, open[n] || first < 0; first >= 0 {
						blockers[n] = append(blockers[n], path[first])
					}
				})
			}
		}
		status := make([]Status, nodes)
		for n := range status {
			switch {
			case !killed[n] && random.IntN(5) == 0: // not monitored
			case !killed[n] && open[n]:
				status[n] = Status{Alive, 1 * second, 200 * second}
			default:
				status[n] = Status{Dead, 100 * second, 190 * second}
			}
		}
		g := wired(nodes, cables...)
		if len(g.Cables) != len(cables) {
			t.Fatalf("the cables %v are joined as %+v", cables, g.Cables)
		}
		for n, v := range g.Outage(status, roots, nil) {
			want := status[n].State == Dead && connected[n] && !open[n]
			if v.Behind != want || v.Doubt || want && !slices.Contains(blockers[n], v.Cause) {
				t.Fatalf("cables %v, roots %v, killed %v, states %v: node %d has %+v, and is cut off: %t, by %v", cables, roots, killed, status, n, v, want, blockers[n])
			}
			if want {
				hidden++
			}
		}
	}
	if hidden < 100 {
		t.Errorf("only %d nodes were cut off", hidden)
	}
}

// TestOutageOverTime follows a chain 0-1-2-3 that is polled from 0.
func TestOutageOverTime(t *testing.T) {
	g := wired(4, [2]int{0, 1}, [2]int{1, 2}, [2]int{2, 3})
	alive := func(since, polled model.Time) Status { return Status{Alive, since * second, polled * second} }
	dead := func(since, polled model.Time) Status { return Status{Dead, since * second, polled * second} }
	for _, c := range []struct {
		name   string
		status []Status
		want   string
	}{
		{"the leaf is noticed first", []Status{alive(1, 90), alive(1, 90), alive(1, 90), dead(100, 95)}, "- - - ?"},
		{"the head is in doubt until its neighbour is polled", []Status{alive(1, 90), dead(100, 95), alive(1, 90), dead(100, 95)}, "- ? - 1"},
		{"the head is the cause", []Status{alive(1, 101), dead(100, 95), dead(100, 95), dead(100, 95)}, "- - 1 1"},
		{"only the head's agent is dead", []Status{alive(1, 101), dead(100, 95), alive(1, 101), dead(100, 95)}, "- - - -"},
		{"the head has just come back", []Status{alive(1, 201), alive(200, 199), dead(100, 201), dead(100, 201)}, "- - ? 2"},
		{"the next one stays dead", []Status{alive(1, 221), alive(200, 221), dead(100, 221), dead(100, 221)}, "- - - 2"},
		{"after a start", []Status{{State: Starting}, {State: Starting}, dead(5, 0), {State: Starting}}, "- - ? -"},
		{"the node's own switch is dead", []Status{dead(100, 95), dead(100, 95), alive(1, 90), dead(100, 95)}, "- 0 - 0"},
	} {
		var got []any
		for _, v := range g.Outage(c.status, []int{0}, nil) {
			switch {
			case v.Behind:
				got = append(got, v.Cause)
			case v.Doubt:
				got = append(got, "?")
			default:
				got = append(got, "-")
			}
		}
		if text := fmt.Sprintln(got...); text != c.want+"\n" {
			t.Errorf("%s: got %s, want %s", c.name, text, c.want)
		}
	}
	all := []Status{dead(100, 95), dead(100, 95), dead(100, 95), dead(100, 95)}
	if got := g.Outage(all, nil, nil); slices.ContainsFunc(got, func(v Verdict) bool { return v != Verdict{} }) {
		t.Errorf("without an attachment: %+v", got)
	}
	if got := g.Outage(all, nil, []int{0}); got[1] != (Verdict{}) || got[2].Cause != 1 {
		t.Errorf("the dead agent of the node's own host cuts off its switch: %+v", got)
	}
}
