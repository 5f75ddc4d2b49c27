package lifecycle

import (
	"cmp"
	"encoding/json"
	"slices"
	"time"

	"banyan/model"
)

// Limits on the closed records that a node retains for the tiers above. The node cannot see whether
// a link further up is down, and a tier that finds a record gone can only report the alert as
// withdrawn.
const (
	RetainFor   = 14 * 24 * time.Hour
	MaxRetained = 2000
	// maxInterrupted limits Predecessors.Interrupted.
	maxInterrupted = 8
)

// Recoveries is a run of consecutive occurrences that have all cleared. It has a constant size however
// often an alert recurs while a tier is cut off.
type Recoveries struct {
	Since model.Time `json:"since"` // when the first was raised
	Until model.Time `json:"until"` // when the last cleared
}

// predecessorsOfNext returns the Predecessors of the occurrence after this one, which is over.
func (r *Record) predecessorsOfNext() Predecessors {
	next := Predecessors{Previous: r.End(), Interrupted: r.Interrupted}
	if !next.Previous.Withdrawn {
		next.Earlier = Recoveries{Since: cmp.Or(r.Earlier.Since, r.Since), Until: next.Previous.At}
	} else if r.Earlier.Since != 0 {
		runs := r.runs()
		next.Interrupted = runs[max(0, len(runs)-maxInterrupted):]
	}
	return next
}

// runs returns the known runs of earlier occurrences that have cleared, oldest first.
func (p *Predecessors) runs() []Recoveries {
	if p.Earlier.Since == 0 {
		return p.Interrupted
	}
	return append(slices.Clip(p.Interrupted), p.Earlier)
}

// EndOfEarlier returns the end of an earlier occurrence of the same alert, if that is known to have
// cleared.
func (r *Record) EndOfEarlier(id string) (End, bool) {
	second, valid := TimeOfID(id)
	raised := model.TimeOf(second.Add(time.Second)) - 1 // an upper bound
	for _, run := range r.runs() {
		if valid && run.Since <= raised && raised <= run.Until {
			return End{ID: id, At: run.Until, Reason: "it cleared while this node was cut off, and has recurred since"}, true
		}
	}
	return End{}, false
}

// TellsOfRecovery reports whether a closed record shows a recent recovery, and so is worth
// retaining for other tiers.
func (r *Record) TellsOfRecovery(now model.Time) bool {
	isRecent := func(run Recoveries) bool { return time.Duration(now-run.Until).Abs() < RetainFor }
	recovered := !r.Active || r.Previous.ID != "" && !r.Previous.Withdrawn
	recovered = recovered || slices.ContainsFunc(r.Interrupted, isRecent)
	return recovered && !r.Local && time.Duration(now-r.ClosedAt).Abs() < RetainFor
}

// IsOpen reports whether a stored record is of an open alert, and not only retained.
func IsOpen(state string) bool {
	var r Record
	return json.Unmarshal([]byte(state), &r) == nil && r.Open()
}

// Surplus returns the closed records to drop in order to stay within MaxRetained. A tier needs an
// alert's end only if it was disconnected while the alert was active, so short and old alerts are
// dropped first.
func Surplus[T any](closed []T, record func(T) *Record, now model.Time) []T {
	if len(closed) <= MaxRetained {
		return nil
	}

	worth := func(item T) float64 {
		r := record(item)
		active := cmp.Or(r.ClearedAt, r.ClosedAt) - cmp.Or(r.Earlier.Since, r.Since)
		return float64(active) / float64(max(now-r.ClosedAt, 1))
	}
	slices.SortFunc(closed, func(a, b T) int { return cmp.Compare(worth(b), worth(a)) })
	return closed[MaxRetained:]
}
