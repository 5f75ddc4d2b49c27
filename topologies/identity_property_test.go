package topologies

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/rest"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/seedtest"
)

// pastOfDevice is what a device has produced, and where it is or was last.
type pastOfDevice struct {
	path    string
	removal string // the ID of the change; empty while it exists
	events  []string
	heats   []string
}

// TestEachDevicesPastStaysItsOwn creates, moves, removes and restores devices at four paths of a site. The
// user partial sees two of them.
func TestEachDevicesPastStaysItsOwn(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	random := seedtest.Rand(t)
	inRacks(t, "configure", func(n *alertNetwork, r *rack) {
		const site, vault = "/sites/berlin", "/sites/berlin/devices/vault"
		paths := []string{site + "/devices/hall/a", site + "/devices/hall/b", vault + "/a", vault + "/b"}
		n.hideFrom("partial", vault)
		n.create("hq", "/history/all", "history-copy")
		r.heat(0)

		var all []*pastOfDevice
		var story []string
		at := func(path string) *pastOfDevice {
			if i := slices.IndexFunc(all, func(d *pastOfDevice) bool { return d.path == path && d.removal == "" }); i >= 0 {
				return all[i]
			}
			return nil
		}
		for step := 1; step <= 50 && !t.Failed(); step++ {
			path, other := paths[random.IntN(len(paths))], paths[random.IntN(len(paths))]
			removed := slices.DeleteFunc(slices.Clone(all), func(d *pastOfDevice) bool { return d.path != path || d.removal == "" })
			switch d, choice := at(path), random.IntN(10); {
			case choice == 0:
				node := []string{"hq", "berlin"}[random.IntN(2)]
				story = append(story, "restart "+node)
				n.restart(node)
				time.Sleep(time.Minute)
			case d == nil && len(removed) > 0 && choice < 6:
				d = removed[random.IntN(len(removed))]
				story = append(story, "restore "+path)
				n.contains("the undo", n.undo("hq", rest.Undo{ID: d.removal}), `"outcome":"undone"`)
				d.removal = ""
			case d == nil:
				story = append(story, "create "+path)
				n.create("hq", path, "rack", fmt.Sprint("address=", step), "poll_interval=2s")
				all = append(all, &pastOfDevice{path: path})
			case at(other) == nil && choice < 6:
				story = append(story, "move "+path+" to "+other)
				n.move("hq", path, other, true)
				d.path = other
			default:
				story = append(story, "remove "+path)
				n.remove("hq", path)
				d.removal = n.lastChange("hq", path)
			}

			r.heat(float64(step))
			var everything, visible []string
			for i, d := range all {
				mark := "!"
				if d.removal == "" {
					mark = ""
					d.events = append(d.events, fmt.Sprint(i, "-", step))
					d.heats = append(d.heats, fmt.Sprint(step))
					n.emit("event", strings.TrimPrefix(d.path, site), "test", d.events[len(d.events)-1])
					n.same("the history of "+d.path, n.heats("hq", d.path, false), strings.Join(d.heats, " "))
				}
				for _, e := range d.events {
					everything = append(everything, e+"@"+d.path+mark)
					if !strings.HasPrefix(d.path, vault) {
						visible = append(visible, e+"@"+d.path+mark)
					}
				}
			}
			n.same("the events", n.said("hq", ""), strings.Join(slices.Sorted(slices.Values(everything)), " "))
			n.same("the events for a user", n.said("partial@hq", ""), strings.Join(slices.Sorted(slices.Values(visible)), " "))
		}
		if t.Failed() {
			t.Log(strings.Join(story, "\n"))
		}
	})
}
