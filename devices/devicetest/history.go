package devicetest

import (
	"context"
	"fmt"
	"strings"
	"time"

	"banyan/devices"
	"banyan/model"
)

var _ devices.Historian = (*Recorder)(nil)

// Deliver records live values and readings. Its commit waits while Stall holds, and fails after Refuse.
func (r *Recorder) Deliver(live []devices.Update, readings []devices.Reading) (devices.Commit, error) {
	if len(live) > 0 {
		r.Publish(live)
	}
	defer r.lock()()
	r.readings = append(r.readings, readings...)
	return commit{r.rootRecorder()}, nil
}

// Newest returns the source time of a variable's last value.
func (r *Recorder) Newest(variable int) model.Time {
	if u, _ := r.Last(variable); !u.Value.IsNone() {
		return u.Source
	}
	return 0
}

// Stall makes commits wait until resume is called.
func (r *Recorder) Stall() (resume func()) {
	defer r.lock()()
	stalled := make(chan struct{})
	r.rootRecorder().stalled = stalled
	return func() { close(stalled) }
}

type commit struct{ *Recorder }

func (c commit) Wait(ctx context.Context) error {
	unlock := c.lock()
	stalled, err := c.stalled, c.refuse
	unlock()
	if stalled != nil {
		select {
		case <-stalled:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return err
}

// History describes the readings of a variable that were delivered, in that order. Each is "VALUE
// QUALITY STANDING", followed by its age at now in whole minutes if it has its own time.
func (r *Recorder) History(name string, now time.Time) string {
	variable := r.Schema().VariableIndex(name)
	defer r.lock()()
	var list []string
	for _, reading := range r.readings {
		if reading.Variable != variable {
			continue
		}
		text := fmt.Sprint(reading.Value, " ", reading.Quality, " ", [...]string{"current", "outdated", "superseded"}[reading.Standing])
		if reading.Timed {
			text += fmt.Sprintf(" %dm", now.Sub(reading.Source.Std()).Round(time.Minute)/time.Minute)
		}
		list = append(list, text)
	}
	return strings.Join(list, ", ")
}
