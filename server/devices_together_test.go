package server

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"banyan/devices"
	"banyan/internal/testing/needs"
	"banyan/model"
)

// metricsWith returns so many metrics, each with so many series of the value 1.
func metricsWith(metrics, series int) string {
	var text strings.Builder
	for i := range metrics * series {
		fmt.Fprintf(&text, "thing%d{device=\"eth%d\"} 1\n", i/series, i%series)
	}
	return text.String()
}

// TestNewSeriesAreCommittedTogether: a commit writes tens of kilobytes however little it holds, so one
// for each metric wears out a probe's flash.
func TestNewSeriesAreCommittedTogether(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	const metrics, maxCommits = 250, 20
	n := makeNode(t, "berlin")
	address, replace := exposing(t, "first 1\n")
	createFromText(t, n.Node, "/devices/host", "prometheus", address, "poll_interval=100ms", "timeout=1m")
	awaitResults(t, n.Node, `sum(first)`, `{} 1`)

	for _, series := range []int{4, 5} { // new metrics, and then a new series in each
		before := n.commits.Done.Load()
		replace(metricsWith(metrics, series))
		awaitResults(t, n.Node, `sum({__name__=~"thing.*"})`, "{} "+strconv.Itoa(metrics*series))
		if commits := n.commits.Done.Load() - before; commits > maxCommits {
			t.Errorf("growing to %d series in each of %d metrics took %d commits", series, metrics, commits)
		}
	}
}

// TestChildrenThatAreRefusedTogetherAreTriedAlone: at a limit, a device gets those that still fit.
func TestChildrenThatAreRefusedTogetherAreTriedAlone(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n, disk, device := finder(t)
	var all []devices.ChildUpdates
	for _, segment := range []string{"a", "b"} {
		relay := mustChild(t, mustChild(t, device, segment, "", devices.FolderSchema), "r1", "", relaySchema)
		all = append(all, devices.ChildUpdates{To: relay, Updates: []devices.Update{{Value: model.Bool(true), Source: model.TimeOf(time.Now())}}})
	}

	disk.refusesJoint.Store(true)
	devices.PublishAll(device, all)
	for _, segment := range []string{"a", "b"} {
		if got := n.read("/devices/plc/" + segment + "/r1:on"); got != "true good" {
			t.Errorf("the relay in %s is %s", segment, got)
		}
	}
}
