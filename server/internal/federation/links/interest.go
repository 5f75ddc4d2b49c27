package links

import (
	"context"
	"fmt"
	"sync"
	"time"

	"banyan/model"
	"banyan/peering"
	"banyan/server/internal/core/controller"
	"banyan/tree"
	"banyan/tree/subscription"
)

// Settings and variables for a mount's update rate and a link's heartbeats.
const (
	SettingInterval = "interval"
	settingDeadband = "deadband"
	variableWanted  = "wanted"

	SettingBeat       = "beat"
	variableDetection = "detection"
)

// Special values of the interval setting.
const (
	intervalLive  = "live"
	intervalNever = "never"
)

const (
	minInterval = 100 * time.Millisecond
	maxInterval = 366 * 24 * time.Hour
	// watchLinger is how long data stays live after its last watch ends, since a user who changes
	// pages often comes back.
	watchLinger = 5 * time.Second
	// interestPause is the minimum time between recomputations of the rates. The first is
	// immediate.
	interestPause = 200 * time.Millisecond
)

var PaceSettings = []model.Setting{
	model.Option(SettingInterval, model.Plain, model.String(intervalLive),
		"Update rate while nobody is watching: live (every sample), a minimum time between samples such as 10m, or never. Anything that is being watched, here or on a node above, is always live.").ForAdministrators(),
	model.Option(settingDeadband, model.Plain, model.Float64(0), "While nobody is watching, changes smaller than this are not sent.").ForAdministrators(),
}

var WantedVariable = model.Variable{
	Name: variableWanted, Type: model.TypeString, Description: "The update interval requested now, and the paths that have a different one.",
}

var BeatSetting = model.EmptyOption(SettingBeat, model.Plain, model.TypeDuration,
	"Heartbeat interval, 1s to 5m. The default is the node's, normally 2s. The longer interval of the two nodes applies. An outage is detected after two intervals.").ForAdministrators()

var DetectionVariable = model.Variable{
	Name: variableDetection, Type: model.TypeDuration, Description: "Time without a heartbeat reply after which the link counts as down: twice the agreed interval.",
}

// Limits of the heartbeat interval.
const (
	minBeat = time.Second
	maxBeat = 5 * time.Minute
)

// CheckBeatSetting validates the beat setting in a proposed change.
func CheckBeatSetting(p *controller.Proposal) error {
	if v, given := p.Given(SettingBeat); given && !v.IsNone() {
		return CheckBeat(v.Duration())
	}
	return nil
}

// CheckBeat validates a link's heartbeat interval.
func CheckBeat(beat time.Duration) error {
	if beat < minBeat || beat > maxBeat {
		return &model.Error{Kind: model.KindInvalid, Name: SettingBeat, Detail: fmt.Sprintf("%v is outside of %v to %v", beat, minBeat, maxBeat)}
	}
	return nil
}

// interests computes the update rates to request for each mount. They are the mount's setting,
// raised to what this node's watches and consumers need below it.
type interests struct {
	links *Links
	wake  chan struct{} // capacity 1

	mu    sync.Mutex // guards Looks
	Looks map[*watch]bool
}

// watch is one client's request for live samples.
type watch struct {
	At, Below []model.Path
	Until     time.Time // once ended, when it stops counting
}

func newInterests(l *Links) *interests {
	return &interests{links: l, wake: make(chan struct{}, 1), Looks: make(map[*watch]bool)}
}

// Look requests live samples for the contexts in at and the subtrees in below, until end is called.
func (l *Links) Look(at, below []model.Path) (end func()) {
	i := l.Interests
	w := &watch{At: at, Below: below}
	i.mu.Lock()
	i.Looks[w] = true
	i.mu.Unlock()
	controller.Signal(i.wake)
	return sync.OnceFunc(func() {
		i.mu.Lock()
		w.Until = l.Config.Now().Add(watchLinger)
		i.mu.Unlock()
		controller.Signal(i.wake)
	})
}

// run keeps the requested rates up to date until ctx ends.
func (i *interests) run(ctx context.Context) {
	for ctx.Err() == nil {
		next := time.NewTimer(i.apply(i.links.Config.Now()))
		pause := time.NewTimer(interestPause)
		select {
		case <-pause.C:
		case <-ctx.Done():
		}
		select {
		case <-i.wake:
		case <-next.C:
		case <-ctx.Done():
		}
		pause.Stop()
		next.Stop()
	}
}

// apply requests the currently needed rates, and returns the time until they next change.
func (i *interests) apply(now time.Time) time.Duration {
	demand, next := i.demand(now)
	l := i.links
	l.mu.RLock()
	defer l.mu.RUnlock()
	for id, m := range l.Running {
		c := l.contextOf(id)
		if c == nil {
			continue
		}
		m.mirror.Want(wantedOf(paceOf(c), demand, m.Path).Rules())
	}
	return next
}

// wantedOf combines a mount's own rate with the demand below it.
func wantedOf(pace subscription.Pace, demand *peering.Demand, mount model.Path) *peering.Demand {
	wanted := peering.NewDemand(pace)
	if !pace.Live() {
		wanted.Raise(demand.Below(mount))
	}
	return wanted
}

// consumerDemand converts a consumer's rules to a demand on this node's tree, limited to the paths
// in reach.
func consumerDemand(root model.Path, rules []subscription.InterestRule, reach []model.Path) *peering.Demand {
	return peering.DemandOf(rules).Under(root).Within(reach...)
}

// demand returns the combined demand of watches and consumers, and the time until the next ended
// watch expires.
func (i *interests) demand(now time.Time) (*peering.Demand, time.Duration) {
	next := time.Hour
	demand := peering.NewDemand(subscription.Never)
	i.mu.Lock()
	for w := range i.Looks {
		if left := w.Until.Sub(now); !w.Until.IsZero() {
			if left <= 0 {
				delete(i.Looks, w)
				continue
			}
			next = min(next, left)
		}
		for _, path := range w.At {
			demand.RaiseAt(path, subscription.Pace{})
		}
		for _, path := range w.Below {
			demand.RaiseBelow(path, subscription.Pace{})
		}
	}
	i.mu.Unlock()
	for _, w := range i.links.Hub.Wishes() {
		demand.Raise(consumerDemand(w.View.Root, w.Rules, i.links.reachOf(w.View)))
	}
	return demand, next
}

// reachOf returns the subtrees that a view covers. Its consumer cannot raise rates elsewhere.
func (l *Links) reachOf(v *subscription.View) []model.Path {
	l.mu.RLock()
	defer l.mu.RUnlock()
	if reach, known := l.reaches[v.ID]; known {
		return reach
	}
	return []model.Path{v.Root}
}

// reach returns the subtrees within root that patterns can match.
func reach(root model.Path, patterns []model.Pattern) (paths []model.Path) {
	for _, p := range patterns {
		switch prefix := p.Prefix(); {
		case root.Contains(prefix):
			paths = append(paths, prefix)
		case prefix.Contains(root):
			paths = append(paths, root)
		}
	}
	return paths
}

// paceOf returns a mount's configured update rate.
func paceOf(mount *tree.Context) subscription.Pace {
	interval, err := readInterval(mount.SettingNamed(SettingInterval).Text())
	if err != nil || interval < 0 {
		return subscription.Pace{Interval: interval}
	}
	return subscription.Pace{Interval: interval, Deadband: mount.SettingNamed(settingDeadband).Float64()}
}

// readInterval parses the interval setting: 0 for live, negative for never.
func readInterval(text string) (time.Duration, error) {
	switch text {
	case "", "0", intervalLive:
		return 0, nil
	case intervalNever:
		return subscription.Never.Interval, nil
	}
	d, err := model.ParseDuration(text)
	if err != nil || d < minInterval || d > maxInterval {
		return 0, &model.Error{
			Kind: model.KindInvalid, Name: SettingInterval, Detail: "the interval must be live, never, or a duration from 100ms to 8784h",
			Remedy: "write it like 30s or 10m",
		}
	}
	return d, nil
}

// writeInterval formats an interval for the setting.
func writeInterval(d time.Duration) string {
	switch {
	case d < 0:
		return intervalNever
	case d == 0:
		return intervalLive
	}
	return model.Duration(d).String()
}

// wantedText describes the update rates requested for a mount.
func wantedText(rules []subscription.InterestRule) string {
	if len(rules) == 0 {
		return intervalLive
	}
	rest := rules
	text := intervalLive
	if rules[0].Pattern.Equal(model.Everything) {
		text = writeInterval(rules[0].Pace.Interval)
		rest = rules[1:]
	}
	const limit = 3
	for n, r := range rest {
		if n == limit {
			return text + fmt.Sprintf(" and %d more", len(rest)-limit)
		}
		text += fmt.Sprintf(", %s at %s", writeInterval(r.Pace.Interval), r.Pattern)
	}
	return text
}

// CheckPaceSettings validates the interval and deadband in a proposed change.
func CheckPaceSettings(p *controller.Proposal) error {
	return CheckPace(p.After(SettingInterval).Text(), p.After(settingDeadband).Float64())
}

// CheckPace validates a mount's interval and deadband.
func CheckPace(interval string, deadband float64) error {
	if _, err := readInterval(interval); err != nil {
		return err
	}
	if !(deadband >= 0 && deadband < 1e300) {
		return &model.Error{Kind: model.KindInvalid, Name: settingDeadband, Detail: "the deadband must be 0 or more"}
	}
	return nil
}
