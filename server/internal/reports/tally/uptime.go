package tally

import "time"

// State is what is known of a device at some time.
type State int

// The states. Time that nothing was observed in is Unknown.
const (
	Unknown State = iota
	Up
	Down
	Disabled
)

// Uptime adds up how long a device was in each state during a period.
type Uptime struct {
	Period  Period
	Outages int64
	Longest time.Duration // of the outages

	spent  [Disabled + 1]time.Duration
	state  State
	since  time.Time
	outage time.Duration // so far, of the one that has not ended
}

// Observe records that a state began. Times must not go back. The last call must be at the
// period's end, or report Unknown from where the data ends.
func (u *Uptime) Observe(at time.Time, state State) {
	if at.After(u.Period.Until) {
		at = u.Period.Until
	}
	if u.since.IsZero() {
		u.since = u.Period.From
	}
	if d := at.Sub(u.since); d > 0 {
		u.spent[u.state], u.since = u.spent[u.state]+d, at
		switch u.state {
		case Down:
			if u.outage == 0 {
				u.Outages++
			}
			u.outage += d
			u.Longest = max(u.Longest, u.outage)
		case Up, Disabled:
			u.outage = 0
		case Unknown: // a restart of the node does not make two outages of one
		}
	}
	u.state = state
}

// Spent is the time in a state.
func (u *Uptime) Spent(state State) time.Duration {
	if state == Unknown {
		return u.Period.Length() - u.spent[Up] - u.spent[Down] - u.spent[Disabled]
	}
	return u.spent[state]
}

// Verdict compares availability with a target in percent. It is "met" or "missed" only if that
// holds whatever happened during the unknown time.
func (u *Uptime) Verdict(target float64) string {
	up, unknown := u.Spent(Up), u.Spent(Unknown)
	expected := up + unknown + u.Spent(Down)
	reaches := func(d time.Duration) bool { return float64(d)/float64(expected)*100 >= target-1e-9 }
	switch {
	case expected == 0:
		return "disabled"
	case up > 0 && reaches(up):
		return "met"
	case !reaches(up + unknown):
		return "missed"
	}
	return "unknown"
}
