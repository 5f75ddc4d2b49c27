package sites

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/references"
	"banyan/server/internal/workflows/incidents/index"
	"banyan/server/internal/workflows/incidents/timeline"
	"banyan/tree"
)

// What retiring a site does to something.
const (
	outcomeRemoved   = "removed"
	outcomeCancelled = "cancelled"
	outcomeKept      = "kept"
	outcomeLeft      = "left" // a setting that names the site
)

type inventory []*apiv1.RetiredItem

func (list *inventory) add(outcome, what string, path fmt.Stringer, format string, arguments ...any) {
	*list = append(*list, &apiv1.RetiredItem{Outcome: outcome, What: what, Path: path.String(), Detail: fmt.Sprintf(format, arguments...)})
}

// inventory lists what is removed with a site, and what stays.
func (s *Service) inventory(ctx context.Context, who access.Principal, found *site, deleteHistory bool) (list inventory, err error) {
	for _, c := range found.toRemove {
		list.add(outcomeRemoved, strings.Replace(c.Schema.Kind, isolation.KindProbe, "probe", 1), c.Path, "")
	}
	for _, c := range found.shared {
		list.add(outcomeKept, c.Schema.Kind, c.Path, "for its other links")
	}
	if backup, has := s.cfg.Backups.Of(found.peer); has {
		list.add(outcomeRemoved, "backups", found.points[0], "the newest is of %s", timeText(time.Unix(0, int64(backup.Made))))
	}

	for _, point := range found.points {
		if len(found.toRemove) > 0 { // otherwise only its history is left
			s.addContexts(&list, who, point)
		}
		if queued := len(s.cfg.Router.Ledger.OpenFor(point)); queued > 0 {
			list.add(outcomeCancelled, "requests", point, "%d queued", queued)
		}
		if err := s.addHistory(ctx, &list, found, point, deleteHistory); err != nil {
			return nil, err
		}
		if s.isExported(found) {
			list.add(outcomeKept, "history", point, "what the nodes above have copied: retire the site's path there to delete that")
		}
		list.add(outcomeKept, "events", point, "those that were copied, until they expire")
		s.addSettings(&list, who, point)
	}
	return list, nil
}

// isExported reports whether this node has a consumer other than the site.
func (s *Service) isExported(found *site) bool {
	exports := controller.DirectlyBelow(s.cfg.Tree, controller.ExportsPath)
	return slices.ContainsFunc(exports, func(export tree.Context) bool { return len(found.otherLinks(&export)) > 0 })
}

func timeText(t time.Time) string { return t.UTC().Format(time.RFC3339) }

func (s *Service) addContexts(list *inventory, who access.Principal, point model.Path) {
	var all []tree.Context
	s.cfg.Tree.Walk(point, nil, func(c *tree.Context) bool {
		if kind := c.Schema.Kind; s.cfg.Kinds.IsDevice(kind) || kind == access.KindOpenAlert || kind == controller.KindNode {
			all = append(all, *c)
		}
		return true
	})

	var devices, alerts, nodes int
	for i := range all {
		switch c := &all[i]; {
		case !s.sees(who, c):
		case c.Schema.Kind == access.KindOpenAlert:
			if lifecycle.IsOpen(c.SettingNamed(lifecycle.SettingState).Text()) {
				alerts++
			}
		case c.Schema.Kind == controller.KindNode:
			nodes++
		default:
			devices++
		}
	}
	list.add(outcomeRemoved, "contexts", point, "nodes: %d, devices: %d, alerts: %d", nodes, devices, alerts)
	s.addIncidents(list, who, point)
}

func (s *Service) addIncidents(list *inventory, who access.Principal, point model.Path) {
	all, unresolved := 0, 0
	for _, routes := range s.cfg.Incidents.Snapshot().ByID {
		elsewhere := slices.ContainsFunc(routes, func(in *index.Stored) bool { return !point.Contains(in.Context.Path) })
		if elsewhere || !s.sees(who, &routes[0].Context) {
			continue
		}
		all++
		if routes[0].State != timeline.Resolved {
			unresolved++
		}
	}
	if all > 0 {
		list.add(outcomeRemoved, "contexts", point, "incidents with their reviews: %d, unresolved: %d; their tickets stay as they are", all, unresolved)
	}
}

// addHistory lists what happens to the site's history. It also plans to keep the site's meter changes with it.
func (s *Service) addHistory(ctx context.Context, list *inventory, found *site, point model.Path, deleteHistory bool) error {
	copied, err := s.cfg.History.CopiedBelow(ctx, point)
	exported := copied.Series - copied.Withheld
	switch {
	case err != nil:
		return err
	case copied.Series == 0:
		list.add(outcomeRemoved, "history", point, "there is no history copy here")
	case deleteHistory:
		list.add(outcomeRemoved, "history", point, "%d copied series", copied.Series)
	case exported == 0: // all are withheld
	case len(copied.Rules) == 0:
		list.add(outcomeKept, "history", point, "%d series, unreadable until a history copy selects them", exported)
	default:
		list.add(outcomeKept, "history", point, "%d series until %s, readable while %s selects them", exported, timeText(time.UnixMilli(copied.Until)), copied.Rules[0])
	}
	if copied.Withheld > 0 && !deleteHistory {
		list.add(outcomeKept, "history", point, "%d series that the site has withdrawn; they stay hidden until they expire", copied.Withheld)
	}

	if copied.Series > 0 && !deleteHistory {
		before := len(found.meters)
		found.meters = s.adoptMeters(found.meters, point, &references.Move{From: point, To: point})
		for _, a := range found.meters[before:] {
			list.add(outcomeKept, "history", a.create.Path, "the %s %s", strings.ReplaceAll(a.original.Schema.Kind, "-", " "), a.original.Path)
		}
	}
	return nil
}

// IsNamed reports whether addSettings would list anything for a user who sees all.
func (s *Service) IsNamed(point model.Path) bool {
	same := &references.Move{From: point, To: point}
	return slices.ContainsFunc(s.referrers(model.Root, s.cfg.ID, point), func(c tree.Context) bool {
		return len(mentionsIn(&c, s.cfg.Kinds.Declared(c.Schema.Kind), same, same)) > 0
	})
}

// addSettings lists this node's settings that name a site. They would apply to the next one at its path.
func (s *Service) addSettings(list *inventory, who access.Principal, point model.Path) {
	same := &references.Move{From: point, To: point}
	for _, c := range s.referrers(model.Root, s.cfg.ID, point) {
		for _, m := range mentionsIn(&c, s.cfg.Kinds.Declared(c.Schema.Kind), same, same) {
			if s.seesSetting(who, &c, m.setting) {
				list.add(outcomeLeft, "setting", model.Address{Path: c.Path, Name: m.setting}, "names %s", m.before)
			}
		}
	}
}
