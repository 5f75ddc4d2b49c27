package compat

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
	"banyan/internal/testing/seedtest"
)

// samples lists variables of a simulator with their values, qualities and times.
func (n *node) samples(path string) (list string, _ error) {
	args := []string{"get", "--json"}
	for name := range strings.FieldsSeq("all_bool all_int64 all_float64 all_string all_bytes all_time setpoint polls") {
		args = append(args, path+":"+name)
	}
	out, err := n.version.run(n.home, "", args...)
	for lines := json.NewDecoder(strings.NewReader(out)); err == nil && lines.More(); {
		var r struct {
			Name, Type, Quality, Reason, Time, Published string
			Value                                        json.RawMessage
		}
		err = lines.Decode(&r)
		list += fmt.Sprintf("%s\n", r)
	}
	return list, err
}

// TestEveryTierHasTheOwnersSamples sends samples as differences to the second tier, and from there
// through a relay of the release. Between random polls, links are cut, nodes restart and the export
// narrows. A device that was not polled must keep its old times.
func TestEveryTierHasTheOwnersSamples(t *testing.T) {
	needs.Time(t)
	release, current := versions(t)
	var tiers []*node
	for i, v := range []version{current, current, release, current} {
		n := newNodeAt(t, v, fmt.Sprint("t", i), porttest.Reserve(t))
		if i > 0 {
			tiers[i-1].cli("join", n.cli("invite", fmt.Sprint("t", i-1), "--as", "consumer", "--mount", "/below"), "--export", "/**")
		}
		tiers = append(tiers, n)
	}
	site, r, devices := tiers[0], seedtest.Rand(t), []string{pump, "/devices/gate"}
	for _, device := range devices {
		site.cli("create", device, "simulator", "points=2", "poll_interval=1h")
	}
	poll := func() {
		site.await("", "call", devices[r.IntN(2)]+":poll_now")
		site.await("", "set", devices[r.IntN(2)]+":setpoint", fmt.Sprint(r.IntN(3)))
	}
	equal := func() error {
		for _, device := range devices {
			want, err := site.samples(device)
			for i, n := range tiers[1:] {
				got, failed := n.samples(strings.Repeat("/below", i+1) + device)
				if got != want || !strings.Contains(want, "all_string string good") {
					return fmt.Errorf("tier %d has\n%s\nand not\n%s%w, %w", i+1, got, want, failed, err)
				}
			}
		}
		return nil
	}
	for _, device := range devices {
		site.await("", "call", device+":poll_now")
	}
	eventually(t, equal)

	for _, disturbance := range r.Perm(3) {
		switch at := 1 + r.IntN(3); disturbance {
		case 0:
			link := fmt.Sprintf("/links/t%d:enabled", at)
			tiers[at-1].cli("set", link, "false")
			poll()
			tiers[at-1].cli("set", link, "true")
		case 1:
			tiers[at].stop()
			poll()
			tiers[at].start(tiers[at].version)
		case 2:
			site.cli("set", "/exports/t1:paths", pump+"/**")
			tiers[3].await(`^[^\n]*pump[^\n]*\n?$`, "ls", "/below/below/below/devices", "--json")
			poll()
			site.cli("set", "/exports/t1:paths", "/**")
		}
		eventually(t, equal)
		poll()
		eventually(t, equal)
	}
}
