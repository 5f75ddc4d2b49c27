package releases

import (
	"slices"
	"strings"
	"time"

	"banyan/model"
)

// NewFor is how long after an upgrade its NewFindings are marked as new.
const NewFor = 24 * time.Hour

// Change names a row of the table.
type Change int

// Effect says what a change means for a node that has run an earlier release.
type Effect int

const (
	// KeptByNode means that the node keeps the old behaviour everywhere. Its module asks Node.Keeps.
	KeptByNode Effect = iota + 1
	// KeptByContext means that the contexts from before the upgrade keep the old default of a setting,
	// and later ones get the new default. The row is all that this needs.
	KeptByContext
	// SetOnNewNodes means that the default stays, and that a node is created with another value. The row
	// is all that this needs.
	SetOnNewNodes
	// SetByUpgrade means that its module stores the old value once, in the contexts that need it.
	SetByUpgrade
	// NewFindings means that alerts can be raised for problems that were there before the upgrade. See
	// Node.NewSince.
	NewFindings
	// NeedsAllMembers means that a cluster does without it until all members are upgraded. Its module
	// asks Node.AllCan, which it may also do for a row with another effect.
	NeedsAllMembers
)

// Row is one difference between a release and those before it.
type Row struct {
	Release Release // the first with the new behaviour
	Effect  Effect

	// Kinds and Settings say where the behaviour is chosen, if there is a setting for it.
	Kinds, Settings []string
	// Old is the value of each of Settings that gives the old behaviour.
	Old model.Value
	// New is what a new node stores, for SetOnNewNodes.
	New model.Value
	// Imposed means that Release itself gave the new behaviour to upgraded nodes. Only a node that has
	// skipped it keeps the old one.
	Imposed bool

	// Alerts and Checks name the built-in alerts and checks that make NewFindings. The alerts module
	// needs nothing more for those.
	Alerts, Checks []string
	// Finding, unless empty, is the beginning of the watched values that are new for Alerts.
	Finding string
	// Profiles are shipped profiles that now apply to a device of one of Kinds that names none.
	Profiles []string
	// Restored means that only the release before lacked these findings. To a node that has skipped
	// it, they are not new.
	Restored bool
	// Single means that a node has at most one of each of Alerts, which therefore waits for no summary.
	Single bool

	// Sentence tells users what an upgraded node does, for the manual.
	Sentence string
}

// Row returns the change's row.
func (c Change) Row() Row { return table[c] }

// LastWithout returns the last release that lacks the change, for descriptions and messages.
func (c Change) LastWithout() string { return table[c].Release.previous().String() }

// OfAlert returns the change that has brought a built-in alert, or this finding of it.
func OfAlert(name, value string) (Change, bool) {
	return last(func(r *Row) bool { return slices.Contains(r.Alerts, name) && strings.HasPrefix(value, r.Finding) })
}

// OfCheck returns the change that has brought a built-in check.
func OfCheck(name string) (Change, bool) {
	return last(func(r *Row) bool { return slices.Contains(r.Checks, name) })
}

func last(matches func(*Row) bool) (Change, bool) {
	for i := len(table) - 1; i >= 0; i-- {
		if matches(&table[i]) {
			return Change(i), true
		}
	}
	return 0, false
}

// Table returns a copy of all rows, in the order of their releases.
func Table() []Row { return slices.Clone(table) }
