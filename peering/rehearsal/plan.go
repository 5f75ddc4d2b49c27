package rehearsal

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"banyan/internal/invalid"
	"banyan/model"
)

// Plan is a schedule of faults. It is a pure function of the time since its start.
type Plan struct {
	Base  Effects // faults that are active for the whole plan
	Steps []Step  // run in order, each on top of Base
	For   time.Duration
	Seed  uint64 // random seed for jitter and loss
}

// Step waits, applies faults for a while, and repeats both.
type Step struct {
	After  time.Duration // delay after the previous step
	For    time.Duration
	What   Effects
	Repeat int // total runs, at least 1
}

// Bounds of a plan.
const (
	MostFor   = time.Hour
	maxSteps  = 64
	maxRepeat = 10_000
	minStep   = 100 * time.Millisecond
)

// At returns the faults active at a time after the start, and how long until they may change.
func (p *Plan) At(since time.Duration) (Effects, time.Duration) {
	left := p.For - since
	for i := range p.Steps {
		s := &p.Steps[i]
		cycle := s.After + s.For
		if whole := cycle * time.Duration(s.Repeat); since >= whole {
			since -= whole
			continue
		}
		within := since % cycle
		if within < s.After {
			return p.Base, min(left, s.After-within)
		}
		return s.What.merge(p.Base), min(left, cycle-within)
	}
	return p.Base, left
}

// String formats the plan as one line.
func (p *Plan) String() string {
	var parts []string
	if !p.Base.none() {
		parts = append(parts, p.Base.String())
	}
	for _, s := range p.Steps {
		text := ""
		if s.After > 0 {
			text = "after=" + s.After.String() + " "
		}
		text += "for=" + s.For.String() + " " + s.What.String()
		if s.Repeat > 1 {
			text += fmt.Sprintf(" repeat=%d", s.Repeat)
		}
		parts = append(parts, text)
	}
	return strings.Join(parts, "; ")
}

const stepsRemedy = "write steps like: after=10s for=5s cut repeat=3"

// ParsePlan parses the constant faults and a schedule; either may be empty. Steps are separated by
// newlines or semicolons. Each uses the syntax of ParseEffects plus for=, and optionally after= and
// repeat=. A # starts a comment.
func ParsePlan(what, schedule string, lasts time.Duration) (Plan, error) {
	p := Plan{For: lasts}
	if lasts < time.Second || lasts > MostFor {
		return p, invalid.Input(stepsRemedy, "for must be between 1s and %s, not %s", MostFor, lasts)
	}
	var err error
	if p.Base, err = ParseEffects(what); err != nil {
		return p, err
	}
	for line := range strings.SplitSeq(strings.ReplaceAll(schedule, ";", "\n"), "\n") {
		line, _, _ = strings.Cut(line, "#")
		if strings.TrimSpace(line) == "" {
			continue
		}
		s, err := parseStep(line)
		if err != nil {
			return p, err
		}
		if p.Steps = append(p.Steps, s); len(p.Steps) > maxSteps {
			return p, invalid.Input(stepsRemedy, "a schedule has at most %d steps", maxSteps)
		}
	}
	if p.Base.none() && len(p.Steps) == 0 {
		return p, invalid.Input(effectsRemedy, "no faults were given")
	}
	return p, nil
}

func parseStep(line string) (Step, error) {
	s := Step{Repeat: 1}
	for _, word := range wordsOf(line) {
		name, value, _ := strings.Cut(word, "=")
		var err error
		switch name {
		case "after":
			s.After, err = model.ParseDuration(value)
		case "for":
			s.For, err = model.ParseDuration(value)
		case "repeat":
			s.Repeat, err = strconv.Atoi(value)
		default:
			if err := s.What.parseWord(word); err != nil {
				return s, err
			}
		}
		if err != nil {
			return s, invalid.Input(stepsRemedy, "invalid value: %s=%q", name, value)
		}
	}
	switch {
	case s.For < minStep || s.For > MostFor:
		return s, invalid.Input(stepsRemedy, "a step's for must be between %s and %s: %q", minStep, MostFor, strings.TrimSpace(line))
	case s.After < 0 || s.After > MostFor:
		return s, invalid.Input(stepsRemedy, "a step's after must be between 0s and %s: %q", MostFor, strings.TrimSpace(line))
	case s.Repeat < 1 || s.Repeat > maxRepeat:
		return s, invalid.Input(stepsRemedy, "a step's repeat must be between 1 and %d: %q", maxRepeat, strings.TrimSpace(line))
	}
	return s, s.What.check()
}
