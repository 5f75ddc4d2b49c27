package peering

import (
	"maps"
	"math"
	"slices"
	"time"

	"banyan/model"
	"banyan/proto/linkv1"
	"banyan/tree/subscription"
)

// Demand is the requested update rate for every path of a tree, set per subtree or per context.
// Demands combine so that each requester gets at least the rate it asked for.
type Demand struct {
	below map[model.Path]subscription.Pace // rate per subtree; the nearest ancestor applies, and the root is always present
	at    map[model.Path]subscription.Pace // rate per single context
}

// NewDemand returns a demand with one rate for everything.
func NewDemand(pace subscription.Pace) *Demand {
	return &Demand{below: map[model.Path]subscription.Pace{model.Root: pace}, at: make(map[model.Path]subscription.Pace)}
}

// Of returns the rate requested for a context.
func (d *Demand) Of(path model.Path) subscription.Pace {
	if pace, exists := d.at[path]; exists {
		return pace
	}
	return d.ofBelow(path)
}

// ofBelow returns the default rate at and below a path.
func (d *Demand) ofBelow(path model.Path) subscription.Pace {
	for {
		if pace, exists := d.below[path]; exists {
			return pace
		}
		path = path.Parent()
	}
}

// Live reports whether every sample is requested everywhere.
func (d *Demand) Live() bool {
	return !slices.ContainsFunc(slices.Concat(slices.Collect(maps.Values(d.below)), slices.Collect(maps.Values(d.at))),
		func(p subscription.Pace) bool { return !p.Live() })
}

// RaiseAt requests at least the given rate for one context.
func (d *Demand) RaiseAt(path model.Path, pace subscription.Pace) { d.at[path] = d.Of(path).Or(pace) }

// RaiseBelow requests at least the given rate at and below a path.
func (d *Demand) RaiseBelow(path model.Path, pace subscription.Pace) {
	d.below[path] = d.ofBelow(path)
	for _, all := range []map[model.Path]subscription.Pace{d.below, d.at} {
		for p, has := range all {
			if path.Contains(p) {
				all[p] = has.Or(pace)
			}
		}
	}
}

// Raise merges other into d, keeping the faster rate at each path.
func (d *Demand) Raise(other *Demand) {
	sum := NewDemand(subscription.Pace{})
	for _, each := range []*Demand{d, other} {
		for p := range each.below {
			sum.below[p] = d.ofBelow(p).Or(other.ofBelow(p))
		}
		for p := range each.at {
			sum.at[p] = d.Of(p).Or(other.Of(p))
		}
	}
	*d = *sum
}

// Within returns the demand restricted to the given subtrees. Nothing is requested elsewhere.
func (d *Demand) Within(paths ...model.Path) *Demand {
	ok := NewDemand(subscription.Never)
	for _, root := range paths {
		ok.below[root] = d.ofBelow(root)
		d.each(root, func(p model.Path, pace subscription.Pace) { ok.below[p] = pace }, func(p model.Path, pace subscription.Pace) { ok.at[p] = pace })
	}
	return ok
}

// Below returns the demand at and below root, with paths relative to root.
func (d *Demand) Below(root model.Path) *Demand {
	seen := NewDemand(d.ofBelow(root))
	move := func(to map[model.Path]subscription.Pace) func(model.Path, subscription.Pace) {
		return func(p model.Path, pace subscription.Pace) {
			if below, inside := root.Below(p); inside {
				to[below] = pace
			}
		}
	}
	d.each(root, move(seen.below), move(seen.at))
	return seen
}

// Under returns the demand with its paths moved under root. Nothing is requested elsewhere.
func (d *Demand) Under(root model.Path) *Demand {
	lifted := NewDemand(subscription.Never)
	move := func(to map[model.Path]subscription.Pace) func(model.Path, subscription.Pace) {
		return func(p model.Path, pace subscription.Pace) {
			if path, err := root.Join(p); err == nil {
				to[path] = pace
			}
		}
	}
	d.each(model.Root, move(lifted.below), move(lifted.at))
	return lifted
}

// each visits the entries at and below root.
func (d *Demand) each(root model.Path, below, at func(model.Path, subscription.Pace)) {
	for p, pace := range d.below {
		if root.Contains(p) {
			below(p, pace)
		}
	}
	for p, pace := range d.at {
		if root.Contains(p) {
			at(p, pace)
		}
	}
}

// A demand with more than maxRules rules is merged into common parents, at the fastest rate among
// the children. Receiving more than maxReceivedRules ends the session: evaluation is quadratic (a
// few ms at this size), and runs five times a second while peers keep changing their rules.
const (
	maxRules         = 256
	maxReceivedRules = 2 * maxRules
)

// Rules returns the demand as rules for a follower or provider, or nil if everything is live. Equal
// demands give equal rules.
func (d *Demand) Rules() []subscription.InterestRule {
	if d.Live() {
		return nil
	}
	d = &Demand{below: maps.Clone(d.below), at: maps.Clone(d.at)}
	for d.simplify(); len(d.below)+len(d.at) > maxRules; d.simplify() {
		d.merge()
	}
	var rules []subscription.InterestRule
	for _, p := range slices.SortedFunc(maps.Keys(d.below), byDepth) {
		if pace := d.below[p]; !p.IsRoot() || !pace.Live() {
			rules = append(rules, subscription.InterestRule{Pattern: atAndBelow(p), Pace: pace})
		}
	}
	for _, p := range slices.SortedFunc(maps.Keys(d.at), byDepth) {
		rules = append(rules, subscription.InterestRule{Pattern: model.MustPattern(p.String()), Pace: d.at[p]})
	}
	return rules
}

// simplify removes redundant entries.
func (d *Demand) simplify() {
	for p, pace := range d.at {
		if d.ofBelow(p) == pace {
			delete(d.at, p)
		}
	}
	for _, p := range slices.SortedFunc(maps.Keys(d.below), byDepth) {
		if !p.IsRoot() && d.ofBelow(p.Parent()) == d.below[p] {
			delete(d.below, p)
		}
	}
}

// merge moves the deepest entries up to their parents.
func (d *Demand) merge() {
	deepest := 0
	for _, all := range []map[model.Path]subscription.Pace{d.below, d.at} {
		for p := range all {
			deepest = max(deepest, p.Depth())
		}
	}
	for _, all := range []map[model.Path]subscription.Pace{d.at, d.below} {
		for p, pace := range all {
			if p.Depth() == deepest && !p.IsRoot() {
				delete(all, p)
				d.RaiseBelow(p.Parent(), pace)
			}
		}
	}
}

func byDepth(a, b model.Path) int {
	if a.Depth() != b.Depth() {
		return a.Depth() - b.Depth()
	}
	return a.Compare(b)
}

func atAndBelow(p model.Path) model.Pattern {
	if p.IsRoot() {
		return model.Everything
	}
	return model.MustPattern(p.String() + "/**")
}

// DemandOf converts rules to a demand. A pattern with * in the middle can only raise the rate, and
// does so for everything below its literal prefix.
func DemandOf(rules []subscription.InterestRule) *Demand {
	d := NewDemand(subscription.Pace{})
	for _, r := range rules {
		prefix := r.Pattern.Prefix()
		switch {
		case r.Pattern.Equal(atAndBelow(prefix)):
			maps.DeleteFunc(d.below, func(p model.Path, _ subscription.Pace) bool { return prefix.Contains(p) })
			maps.DeleteFunc(d.at, func(p model.Path, _ subscription.Pace) bool { return prefix.Contains(p) })
			d.below[prefix] = r.Pace
		case r.Pattern.String() == prefix.String():
			d.at[prefix] = r.Pace
		default:
			d.RaiseBelow(prefix, r.Pace)
		}
	}
	return d
}

func sameRule(a, b subscription.InterestRule) bool {
	return a.Pace == b.Pace && a.Pattern.Equal(b.Pattern)
}

func interestFrame(rules []subscription.InterestRule) *linkv1.Interest {
	wire := &linkv1.Interest{}
	for _, r := range rules {
		wire.Rules = append(wire.Rules, &linkv1.InterestRule{
			Pattern: r.Pattern.String(), IntervalNanoseconds: int64(r.Pace.Interval), Deadband: r.Pace.Deadband,
		})
	}
	return wire
}

// longestInterval is the slowest update rate other than never.
const longestInterval = 366 * 24 * time.Hour

func readInterest(wire *linkv1.Interest) ([]subscription.InterestRule, error) {
	if len(wire.GetRules()) > maxReceivedRules {
		return nil, model.Errorf(model.KindExhausted, "received more than %d update rate rules", maxReceivedRules)
	}
	rules := make([]subscription.InterestRule, 0, len(wire.GetRules()))
	for _, w := range wire.GetRules() {
		pattern, err := model.ParsePattern(w.GetPattern())
		if err != nil {
			return nil, err
		}
		pace := subscription.Pace{Interval: min(longestInterval, time.Duration(w.GetIntervalNanoseconds())), Deadband: w.GetDeadband()}
		if pace.Deadband < 0 || math.IsNaN(pace.Deadband) || math.IsInf(pace.Deadband, 0) {
			return nil, model.Errorf(model.KindInvalid, "received a deadband of %v", pace.Deadband)
		}
		if pace.Interval < 0 {
			pace = subscription.Never
		}
		rules = append(rules, subscription.InterestRule{Pattern: pattern, Pace: pace})
	}
	return rules, nil
}
