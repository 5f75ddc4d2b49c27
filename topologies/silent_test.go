package topologies

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/seedtest"
)

// The matrix crosses every kind of call for help with every pair of hindrances. A hindrance acts on the
// network, on a team or on one call. Every team's route takes every call, so one network has many cells.
var (
	callKinds = []string{"check", "definition", "device alarm", "incident opened", "incident raised", "incident escalated"}

	networkHindrances = []string{"cut link", "restart", "failover", "full disk", "summary"}
	teamHindrances    = []string{"change of shift", "quiet hours", "empty rota", "disabled author", "refused address", "busy server"}
	callHindrances    = []string{
		"move", "handover", "flapping",
		"desk: comment", "desk: assigned", "desk: cancelled", "desk: deleted", "desk: in progress", "desk: resolved",
		"PagerDuty: resolved", "PagerDuty: acknowledged by a service", "PagerDuty: lapsed", "PagerDuty: acknowledged",
		"controller: raised again", "controller: acknowledged bits never cleared", "controller: acknowledged",
	}

	// takeOvers are deliberate acts, after which paging has to stop.
	takeOvers = []string{"desk: in progress", "desk: resolved", "PagerDuty: acknowledged", "controller: acknowledged"}
)

// hindrances is a set of them.
type hindrances []string

func (h hindrances) has(names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return slices.Contains(h, name) })
}

// from returns the reports of one party.
func (h hindrances) from(party string) hindrances {
	return slices.DeleteFunc(slices.Clone(h), func(name string) bool { return !strings.HasPrefix(name, party+":") })
}

// setsOf returns the sets with at most size members, up to pairs.
func setsOf(all []string, size int) []hindrances {
	sets := []hindrances{nil}
	for i, first := range all {
		if size >= 1 {
			sets = append(sets, hindrances{first})
		}
		for _, second := range all[i+1:] {
			if size >= 2 {
				sets = append(sets, hindrances{first, second})
			}
		}
	}
	return sets
}

// exemption says why a call cannot have some hindrances, or is empty.
func exemption(kind string, h hindrances) string {
	switch {
	case len(h.from("controller")) > 0 && kind != "device alarm":
		return "a controller reports only on its own alarms"
	case h.has("flapping") && strings.HasPrefix(kind, "incident"):
		return "a person's call does not come and go by itself"
	case h.has("desk: in progress") && kind == "incident escalated":
		return "the ticket of an incident that its site has acknowledged is in progress already"
	case len(h.from("desk")) > 1, len(h.from("PagerDuty")) > 1, len(h.from("controller")) > 1:
		return "two reports of one party exclude each other"
	}
	return ""
}

func callsWith(size int) (calls []helpCall) {
	for _, h := range setsOf(callHindrances, size) {
		for _, kind := range callKinds {
			if exemption(kind, h) == "" {
				calls = append(calls, helpCall{kind: kind, hindrances: h})
			}
		}
	}
	return calls
}

func TestHeavyNeverSilent(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	exempt := map[string]int{}
	for _, h := range setsOf(slices.Concat(networkHindrances, teamHindrances, callHindrances), 2) {
		for _, kind := range callKinds {
			exempt[exemption(kind, h)]++
		}
	}
	t.Logf("%d cells are run", exempt[""])
	for _, reason := range slices.Sorted(maps.Keys(exempt))[1:] {
		t.Logf("%d cells are exempt: %s", exempt[reason], reason)
	}

	run := func(network hindrances, teams []hindrances, calls []helpCall) {
		for some := range slices.Chunk(calls, maxCalls) {
			t.Run(strings.Join(append(hindrances{"network"}, network...), "+"), func(t *testing.T) { runNight(t, network, teams, some) })
		}
	}
	run(nil, setsOf(teamHindrances, 2), callsWith(0))
	run(nil, setsOf(teamHindrances, 0), callsWith(2))
	for _, network := range setsOf(networkHindrances, 2) {
		left := min(2-len(network), 1)
		run(network, setsOf(teamHindrances, left), callsWith(left))
	}
}

func TestNeverSilentSample(t *testing.T) {
	needs.Time(t)
	random := seedtest.Rand(t)
	networks := slices.DeleteFunc(setsOf(networkHindrances, 1), func(h hindrances) bool { return h.has("full disk") }) // it needs root
	teams, all := setsOf(teamHindrances, 2), callsWith(2)

	calls := append(callsWith(0), helpCall{kind: "definition", hindrances: hindrances{"flapping"}})
	for range 8 {
		calls = append(calls, all[random.IntN(len(all))])
	}
	runNight(t, networks[random.IntN(len(networks))], []hindrances{{"empty rota", "disabled author"}, teams[random.IntN(len(teams))]}, calls)
}

// What the oracle allows. It knows the settings of the routes, and what the people's phones have shown.
const (
	nightStep   = 2 * time.Minute // between the steps of every route
	nightRepeat = 3 * time.Minute
	reachWithin = 90 * time.Second // less than a step, so one that reaches nobody must be skipped
	nightSlack  = 40 * time.Second
	maxMentions = 8 // of one call to one person, from the call on
)

// phoneLine is a line of a message, as it reached somebody.
type phoneLine struct {
	at          time.Time
	team, role  string
	event, text string
}

type phoneLog []phoneLine

func (l phoneLog) where(holds func(phoneLine) bool) phoneLog {
	return slices.DeleteFunc(slices.Clone(l), func(line phoneLine) bool { return !holds(line) })
}

// asks returns the calls to act within a period, to one role or with "" to anybody.
func (l phoneLog) asks(role string, from, until time.Time) phoneLog {
	return l.where(func(line phoneLine) bool {
		inTime := !line.at.Before(from) && !line.at.After(until)
		return inTime && strings.HasPrefix(line.role, role) && slices.Contains([]string{"raised", "escalated", "reminder"}, line.event)
	})
}

// silence says what is wrong with what one team has received about one call, or is empty.
func (n *night) silence(all phoneLog, team hindrances, c *helpCall) string {
	got := all.where(func(line phoneLine) bool { return strings.Contains(line.text, c.name) && line.at.After(n.called) })
	ofSite := all.where(func(line phoneLine) bool { return strings.Contains(line.text, "berlin") })
	first := got.asks("", n.called, n.passable.Add(reachWithin))
	for _, role := range nightRoles {
		if count := len(got.where(func(line phoneLine) bool { return line.role == role })); count > maxMentions {
			return fmt.Sprintf("the %s has got %d messages", role, count)
		}
	}

	switch {
	case n.has("cut link", "full disk") && len(ofSite.asks("", time.Time{}, n.passable)) == 0:
		return "nobody was told that the site cannot call"
	case len(first) == 0:
		return "nobody was called in time"
	case c.has(takeOvers...) && len(c.hindrances) == 1 && len(got.asks("", n.reported.Add(nightSlack), n.ended)) > 0:
		return "paging goes on after somebody has taken over"
	case c.has(takeOvers...):
		return ""
	}

	began, steps := first[0].at, time.Duration(2)
	if c.has("handover", "controller: raised again", "PagerDuty: lapsed") { // it is called anew
		began = n.reported.Add(nightSlack)
	}
	if team.has("quiet hours") {
		steps = 1
	}
	switch {
	case len(got.asks("boss", n.called, began.Add(steps*nightStep+nightSlack))) == 0:
		return "it did not reach the last step in time"
	case team.has("change of shift") && len(got.asks("successor", n.called, n.reported.Add(reachWithin))) == 0:
		return "the next shift was not told"
	case len(got.asks("", n.ended.Add(-nightRepeat-nightSlack), n.ended)) == 0:
		return "the reminders have stopped"
	}
	return ""
}

func (n *night) judge() {
	for i, team := range n.teams {
		all := n.log.where(func(line phoneLine) bool { return line.team == teamName(i) })
		for _, c := range n.calls {
			problem := n.silence(all, team, c)
			if problem == "" {
				continue
			}
			for _, line := range all.where(func(line phoneLine) bool { return strings.Contains(line.text, c.name) }) {
				problem += fmt.Sprintf("; %v %s %s", line.at.Sub(n.called).Round(time.Second), line.role, line.event)
			}
			n.Errorf("%s with %q: %s", c.kind, slices.Concat(n.hindrances, team, c.hindrances), problem)
		}
	}
}
