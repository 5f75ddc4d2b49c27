package rule

import (
	"errors"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	"banyan/devices/profiles"
	"banyan/internal/condition"
	"banyan/model"
)

// Memory is what a check remembers of one row between evaluations. The zero value is ready for use.
// It is reset if the check's declaration changes. Only Save, Len and Age may be called concurrently
// with its other uses.
type Memory struct {
	declared     *profiles.DeviceCheck
	failingSince model.Time

	mu     sync.Mutex
	recent condition.Recent
}

// Restored returns a memory with the samples that Save gave.
func Restored(data []byte) *Memory {
	m := &Memory{}
	m.recent.Restore(data)
	return m
}

// Save returns the samples, or nil if there are none.
func (m *Memory) Save() []byte {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.recent.Save()
}

// Len returns the number of samples.
func (m *Memory) Len() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.recent.Len()
}

// Age returns how long before a time the check last had a sample.
func (m *Memory) Age(now model.Time) time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.recent.Age(now)
}

// Evaluate records an input as the sample at a time, and evaluates the check. active says whether
// the row has an alert, which a clear_when that cannot be evaluated must not end.
func (r *Rule) Evaluate(m *Memory, at model.Time, in *condition.Input, active bool) (Reading, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.declared != nil && m.declared != r.DeviceCheck && !reflect.DeepEqual(m.declared, r.DeviceCheck) {
		m.recent = condition.Recent{}
		m.failingSince = 0
	}
	m.declared = r.DeviceCheck
	m.recent.Record(r.Windows, at, in)
	reading, err := r.Read(in)
	if err != nil || !r.Fails(&reading) {
		m.failingSince = 0
		if err == nil && active {
			err = reading.Unsure
		}
	}
	return reading, err
}

// Undecided explains an error of Evaluate that is caused by the data, not by a mistake in the
// check. For other errors it returns "".
func Undecided(err error, in *condition.Input) string {
	switch {
	case errors.Is(err, condition.ErrUndefined):
		return "its check has " + err.Error()
	case err != nil && in.Lacks():
		return "its device does not report another variable that it needs"
	}
	return ""
}

// HeldBack says why a failing check raises no alert for now, or is empty. It waits for one more
// pass, so that the checks on which it depends have seen the same poll. find returns a check of the
// same row or of the device, or nil, and whether it fails.
func (r *Rule) HeldBack(m *Memory, now model.Time, find func(name string) (*Rule, bool)) string {
	if r.DependsOn == "" {
		return ""
	}
	names := []string{r.Name}
	for i := 0; i < len(names); i++ { // it grows by the direct and indirect dependencies
		other, fails := r, false
		if i > 0 {
			other, fails = find(names[i])
		}
		if fails {
			m.failingSince = 0
			return "it depends on " + names[i] + ", which fails too"
		} else if other == nil {
			continue
		}
		for name := range strings.SplitSeq(other.DependsOn, ",") {
			if name != "" && !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}
	if m.failingSince == 0 || m.failingSince == now {
		m.failingSince = now
		return "it waits for the checks on which it depends"
	}
	return ""
}
