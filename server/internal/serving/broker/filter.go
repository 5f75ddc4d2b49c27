package broker

import (
	"context"
	"strings"

	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/serving/broker/engine"
	"banyan/server/internal/serving/broker/packet"
)

// The topics that serve the tree are reserved/SECTION/....
const (
	reserved        = "banyan"
	sectionValues   = "values"
	sectionEvents   = "events"
	sectionAlertLog = "alert-log"
	sectionAlerts   = "alerts"
	sectionSet      = "set"
	sectionCall     = "call"
	sectionReplies  = "replies"

	replyTopic = reserved + "/" + sectionReplies
)

var logs = map[string]model.Log{sectionEvents: model.LogEvent, sectionAlertLog: model.LogAlert}

func isReserved(topic string) bool {
	return topic == reserved || strings.HasPrefix(topic, reserved+"/")
}

// filter is the levels of a topic filter.
type filter []string

// step returns what is left of the filter after a level, and false if the level does not match.
func (f filter) step(level string) (filter, bool) {
	switch {
	case len(f) == 0:
		return nil, false
	case f[0] == "#":
		return f, true
	}
	return f[1:], f[0] == "+" || f[0] == level
}

// after applies step to each segment of a path.
func (f filter) after(path model.Path) (rest filter, ok bool) {
	for segment := range path.Segments() {
		if f, ok = f.step(segment); !ok {
			return nil, false
		}
	}
	return f, true
}

// complete reports whether a topic that ends here matches.
func (f filter) complete() bool { return len(f) == 0 || f[0] == "#" }

func (f filter) matches(path model.Path) bool {
	rest, ok := f.after(path)
	return ok && rest.complete()
}

// root is the path that the first n levels spell, up to the first wildcard.
func (f filter) root(n int) (model.Path, error) {
	path := model.Root
	for _, level := range f[:min(max(n, 0), len(f))] {
		if level == "+" || level == "#" {
			break
		}
		var err error
		if path, err = path.Child(level); err != nil {
			return path, err
		}
	}
	return path, nil
}

// Subscribe starts a feed for each section of banyan/ that the filter selects. It refuses a filter
// under which the client can see nothing; otherwise each message is authorized on its own.
func (c *client) Subscribe(ctx context.Context, s *engine.Subscription) error {
	d, err := c.decider()
	if err != nil {
		return err
	}
	if s.Shared && isReserved(s.Filter) {
		return packet.Failf(packet.SharedNotSupported, "topics below %s/ cannot be shared", reserved)
	}
	full := filter(strings.Split(s.Filter, "/"))
	useful := !isReserved(s.Filter) && (d.MayMatchBelow(c.caller.Principal, c.broker.path) || strings.HasPrefix(s.Filter, "spBv1.0/STATE/"))
	below, inTree := full.step(reserved)
	inTree = inTree && !s.Shared
	if _, replies := below.step(sectionReplies); inTree && replies && isReserved(s.Filter) {
		useful = true
	}
	var refusal error = model.Errorf(model.KindDenied, "%s may see nothing there", c.caller.Principal.Chain.Person.Name)
	for _, section := range []string{sectionValues, sectionAlerts, sectionEvents, sectionAlertLog} {
		f, selected := below.step(section)
		if !inTree || !selected || len(f) == 0 {
			continue
		}
		if c.isHeld() {
			refusal = auth.ErrHeld
			continue
		}
		levels := len(f)
		if section == sectionValues {
			levels-- // the last one is a variable's name
		}
		root, err := f.root(levels)
		if err != nil || !d.MayMatchBelow(c.caller.Principal, root) {
			continue
		}
		useful = true
		if err := (&feed{c, s, section, f, root}).start(ctx); err != nil {
			return err
		}
	}
	if !useful {
		return refusal
	}
	return nil
}
