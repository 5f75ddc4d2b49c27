package maintenance

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/alerting/maintenance/schedule"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/store"
	"banyan/tree"
)

// How much of what a window names its author may operate. The owner stores this, because rights change
// and other tiers do not know them.
const (
	reachAll  = "all"
	reachPart = "part"
	reachNone = "none" // the author is gone
)

// reachEvery is how often the authors' rights are compared with the stored reach.
const reachEvery = 10 * time.Second

// reachOf returns a window's reach by its author's present rights.
func (s *windows) reachOf(t controller.View, d *access.Decider, path model.Path, get settings) model.Value {
	w, err := Parse(path, get)
	if err != nil || !w.AuthorPresent(t, d) {
		return model.String(reachNone)
	}

	fallsShort := func(p model.Pattern) bool {
		below, err := model.ParsePattern(strings.TrimSuffix(p.String(), "/") + "/*/**") // a tenant has one rule for each
		return err != nil || !d.Covers(w.author.Principal, p, model.RightOperate) || !d.Covers(w.author.Principal, below, model.RightOperate)
	}
	if w.author != nil && slices.ContainsFunc(w.patterns, fallsShort) {
		return model.String(reachPart)
	}
	return model.String(reachAll)
}

// stored returns the settings of an own window. One from an earlier release gets its present reach.
func (s *windows) stored(c *tree.Context) settings {
	if c.SettingNamed(settingReach).Text() != "" {
		return c.SettingNamed
	}
	return with(c.SettingNamed, settingReach, s.reachOf(s.cfg.Tree, s.cfg.Decider(), c.Path, c.SettingNamed))
}

// followReach keeps the reach of the windows current until they are over.
func (s *windows) followReach(ctx context.Context) error {
	for ticks := time.Tick(reachEvery); ; {
		select {
		case <-ticks:
		case <-ctx.Done():
			return nil
		}

		for _, path := range s.cfg.Subjects.Windows() {
			if c, there := s.cfg.Tree.Lookup(path); there && controller.Own(&c) && s.keepsRecords() {
				if err := s.updateReach(ctx, &c); err != nil {
					s.cfg.Log.Debug("the reach of a maintenance window was not stored; retrying", "path", path, "error", err)
				}
			}
		}
	}
}

// updateReach stores a window's reach if that has changed, with a record of the time before.
func (s *windows) updateReach(ctx context.Context, c *tree.Context) error {
	was, until, now := c.SettingNamed(settingReach), c.SettingNamed("until").Time(), s.now()
	isNew := was.Text() == ""
	if isOver := until != 0 && until <= now; isRecord(c) || isOver && !isNew {
		return nil
	}
	reach := s.reachOf(s.cfg.Tree, s.cfg.Decider(), c.Path, c.SettingNamed)
	if reach.Equal(was) {
		return nil
	}

	p := &controller.Proposal{Op: controller.OpSet, Path: c.Path, Tree: s.cfg.Tree}
	set := store.Set{Target: controller.Target(c), Expected: c.Version, Settings: []store.Setting{{Name: settingReach, Value: reach}}}
	if !isNew {
		if err := s.record(p, c.SettingNamed, now); err != nil {
			return err
		}
		set.Settings = append(set.Settings, store.Setting{Name: schedule.SettingSince, Value: model.Instant(now)})
	}
	_, err := s.cfg.Commits.Do(ctx, store.Commit{Changes: append(p.Also, set)})
	return err
}

// ErrOnlyOwnerKnows means that only the node of a window can tell what it has covered.
var ErrOnlyOwnerKnows = errors.New("only the window's own node knows what it has covered")

// ParsePast reads a window or a record of any tier for reports, or returns nil if it counts for nothing.
// Its Covered says what it covered then, in this node's tree. It must not be used to silence alerts.
func ParsePast(c *tree.Context, subject *access.Subject) (*Window, error) {
	w, err := Parse(c.Path, c.SettingNamed)
	if err != nil || w.reach == reachNone {
		return nil, err
	}

	if controller.Own(c) {
		if w.reach == reachAll {
			w.author = nil
		}
		return w, nil
	}

	w.patterns = subject.Patterns
	w.author = nil
	if coversAllThePast := c.SettingNamed("from").IsNone(); coversAllThePast || w.reach == reachPart {
		return w, ErrOnlyOwnerKnows
	}
	return w, nil
}

// Home returns the subtree to which the window at a path is confined: that of its tenant, or else root,
// which is where its node has its tree.
func Home(root, path model.Path) model.Path {
	atOwner, _ := root.Below(path)
	tenant, _ := isolation.PlaceOf(atOwner)
	home, _ := root.Join(tenant) // it is no longer than path
	return home
}
