// Package rollout holds the rules for rolling out one version of a staged assignment in rings of
// sites: which sites go next, and what stops or pauses the roll-out. It has no clock, storage or
// network.
package rollout

import (
	"maps"
	"slices"
	"time"

	"banyan/server/internal/federation/fleet/trial"
)

const (
	// FirstSites is how many sites must pass before a ring may be larger than that.
	FirstSites = 3
	// growth is the size of a later ring, as a multiple of the sites in all earlier rings.
	growth = 3
	// SilentFor is how long a site whose turn it is may go without a report.
	SilentFor = 30 * time.Minute
)

// The verdicts that do not come from a site's trial.
const (
	Admitted trial.Verdict = "admitted" // it is the site's turn
	Refused  trial.Verdict = "refused"  // the site has refused the version
	Untried  trial.Verdict = "untried"  // the site has received the version, but cannot run a trial
)

// Site is a managed site that the assignment matches, and that the version fits.
type Site struct {
	ID       string
	Affected bool // it lacks the version, which would change something there
	Online   bool
	Approved bool
	CanTry   bool // it can run a trial
	// Tainted means that the site's version is not the last good one. Its trial tests only the
	// difference from that version, so it says little about the remaining sites.
	Tainted bool
}

// Member is a site whose turn has come.
type Member struct {
	trial.Report
	Ring    int       `json:"ring"`
	Turn    time.Time `json:"turn"`            // when it was admitted, or admitted again
	First   bool      `json:"first,omitempty"` // it is one of those that must pass before the rings grow
	Tainted bool      `json:"tainted,omitempty"`
	Excused bool      `json:"excused,omitempty"` // a user has resumed despite its current verdict
	// Unchecked names a device that the version makes check less. Its polls stay good, so the site's
	// trial does not notice.
	Unchecked string `json:"unchecked,omitempty"`

	lastReport time.Time // time of its latest report
	silent     bool      // it has not reported for SilentFor
}

// Rollout is the progress of one version. Its exported fields are stored as JSON.
type Rollout struct {
	Version string             `json:"version"`
	Resumed time.Time          `json:"resumed,omitzero"`
	Ring    int                `json:"ring"`
	Members map[string]*Member `json:"members"`
	// Proven means that every reachable site has had its turn. Later sites get the version at once.
	Proven bool `json:"proven,omitempty"`
	// Accepted lists the findings that a user has overridden by resuming. They no longer pause it.
	Accepted []trial.Verdict `json:"accepted,omitempty"`

	waiting string // why no site can go next
}

// New starts the roll-out of a version.
func New(version string) *Rollout {
	return &Rollout{Version: version, Members: map[string]*Member{}}
}

// Record stores a member's latest report.
func (r *Rollout) Record(id string, report trial.Report, now time.Time) {
	m := r.Members[id]
	if report.Verdict == trial.Passed && m.Unchecked != "" {
		report.Verdict = trial.Less
		report.Detail = "less is watched than before at " + m.Unchecked + ", which no longer checks its response"
	}
	if m.Verdict != report.Verdict {
		m.Excused = false
	}
	m.Report = report
	m.lastReport = now
	m.silent = false
}

// Due reports whether the site is still to get the version.
func (m *Member) Due() bool { return m.Verdict == Admitted || m.Verdict == Refused }

func (m *Member) unfinished() bool { return m.Verdict == Admitted || m.Verdict == trial.Running }

// Advance admits the next ring, if the last one has finished and nothing holds the roll-out. Sites
// take their turns in the order given.
func (r *Rollout) Advance(sites []Site, now time.Time) {
	present := map[string]bool{}
	for _, s := range sites {
		present[s.ID] = true
	}
	maps.DeleteFunc(r.Members, func(id string, m *Member) bool { return m.Verdict == Admitted && !present[id] })

	running := false
	for _, m := range r.Members {
		if m.lastReport.IsZero() {
			m.lastReport = now
		}
		m.silent = m.unfinished() && now.Sub(m.lastReport) >= SilentFor
		running = running || m.unfinished() && !m.Excused
	}
	r.waiting = ""
	if r.Held() || running && !r.Proven {
		return
	}

	lacking := slices.DeleteFunc(slices.Clone(sites), func(s Site) bool { return !s.Affected || r.Members[s.ID] != nil })
	r.admitNext(lacking, len(sites), now)
}

// admitNext chooses the next ring among the sites that lack the version, or marks the roll-out as
// waiting or proven. matched is the number of all sites.
func (r *Rollout) admitNext(lacking []Site, matched int, now time.Time) {
	eligible := slices.DeleteFunc(slices.Clone(lacking), func(s Site) bool { return !s.Approved || !s.CanTry })
	passed, untainted := r.passed()
	wanted := FirstSites - passed
	if passed >= FirstSites { // further tainted sites would prove nothing more
		wanted = FirstSites - untainted
		eligible = slices.DeleteFunc(eligible, func(s Site) bool { return s.Tainted })
	}

	switch {
	case r.Proven:
		r.admit(online(lacking), len(lacking), false, now)
	case wanted > 0 && len(online(eligible)) > 0:
		r.admit(online(eligible), wanted, true, now)
	case wanted > 0 && len(eligible) > 0:
		r.waiting = "the sites that could go first are offline"
	case passed == 0 && (len(lacking) > 0 || matched == 0):
		r.waiting = "no site can go first: that takes an approved site that the change affects, of a release with staged assignments, which exports /devices"
	case len(online(lacking)) > 0:
		// Sites that can roll a change back go before those that cannot.
		next := slices.DeleteFunc(online(lacking), func(s Site) bool { return !s.CanTry })
		if len(next) == 0 {
			next = online(lacking)
		}
		r.admit(next, growth*len(r.Members), false, now)
	default:
		r.Proven = true
	}
}

func online(sites []Site) []Site {
	return slices.DeleteFunc(slices.Clone(sites), func(s Site) bool { return !s.Online })
}

// passed counts the members whose trial has passed, or ended with a finding that a user accepted.
func (r *Rollout) passed() (all, untainted int) {
	for _, m := range r.Members {
		accepted := slices.Contains([]trial.Verdict{trial.Flood, trial.Less, trial.Lost, trial.Unproven}, m.Verdict)
		if m.Verdict != trial.Passed && !accepted {
			continue
		}
		all++
		if !m.Tainted {
			untainted++
		}
	}
	return all, untainted
}

func (r *Rollout) admit(sites []Site, limit int, first bool, now time.Time) {
	if len(sites) == 0 {
		return
	}
	r.Ring++
	for _, s := range sites[:min(limit, len(sites))] {
		r.Members[s.ID] = &Member{Report: trial.Report{Verdict: Admitted}, Ring: r.Ring, Turn: now, First: first, Tainted: s.Tainted, lastReport: now}
	}
}

// Resume continues a held roll-out. A site that has rolled the version back, or has lost its trial,
// gets the version again.
func (r *Rollout) Resume(now time.Time) {
	if r.hasAlertFlood() {
		r.Accepted = append(r.Accepted, trial.Flood)
	}
	r.Resumed = now

	for _, m := range r.Members {
		switch {
		case m.Verdict.TookBack() || m.Verdict == trial.Missing:
			m.Report, m.Turn = trial.Report{Verdict: Admitted}, now
		case r.pauseReason(m) == "":
		case m.Verdict == trial.Flood || m.Verdict == trial.Less:
			r.Accepted = append(r.Accepted, m.Verdict)
		default:
			m.Excused = true
		}
		m.lastReport, m.silent = now, false
	}
}
