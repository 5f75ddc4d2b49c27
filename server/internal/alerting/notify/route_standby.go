package notify

import (
	"context"
	"encoding/json"
	"time"

	"banyan/access"
	"banyan/internal/invalid"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/alerting/notify/standby"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/runas"
	"banyan/store"
	"banyan/tree"
)

// standbyPrefix + a route's ID is the key of what the relays have reported to it. A standby route
// notifies only while a node above is unreachable. Its "way" is the chain of links to that node.
const standbyPrefix = "w/"

// The limits of standby_after. A link that is lost for a moment takes up to ten seconds to return.
const (
	minStandby = 10 * time.Second
	maxStandby = 24 * time.Hour
)

var standbySettings = []model.Setting{
	model.Option(standby.SettingAfter, model.Plain, model.Duration(0), "Notifies only once the node above from which this is set has been unreachable for so long, 10s to 24h. 0s always notifies."),
	model.TextOption(standby.SettingWay, model.Plain, "Written by the node: the way to the node that has set standby_after."),
}

var reportLinkFunction = model.Function{
	Name: standby.FunctionReport, Right: model.RightView, Idempotent: true,
	Description: "With this, a relay tells a standby route of its own link upwards. Users cannot call it.",
	Parameters: []model.Field{
		{Name: standby.ParameterUp, Type: model.TypeBool, Description: "Whether that link is up."},
		{Name: standby.ParameterName, Type: model.TypeString, Optional: true, Description: "The relay's new name for the node above it."},
	},
}

// impliedOfRoute is a controller.Kind.Implied.
func impliedOfRoute(c *tree.Context, setting string) bool {
	return setting == standby.SettingWay || runas.Implied(c, setting)
}

// recordWay stores the way over which standby_after is set. An edit at the route's own node keeps
// it.
func recordWay(p *controller.Proposal) error {
	if _, given := p.Given(standby.SettingWay); given {
		return invalid.Setting(standby.SettingWay, "leave it out", "this setting is written by the node")
	}

	after, given := p.Given(standby.SettingAfter)
	hasWay := p.After(standby.SettingWay).Text() != ""
	switch stands := after.Duration() != 0; {
	case given && !stands && hasWay:
		p.Settings = append(p.Settings, model.Argument{Name: standby.SettingWay})
	case stands && p.By.Link != "":
		p.Settings = append(p.Settings, model.Argument{Name: standby.SettingWay, Value: model.String(standby.WayOf(p.By).String())})
	case stands && !hasWay:
		return invalid.Setting(standby.SettingAfter, "set it while signed in at the node above whose loss is meant", "the route does not know which node must be unreachable")
	}
	return nil
}

func (r *route) setStandby(get settings) (err error) {
	r.standbyAfter = get(standby.SettingAfter).Duration()
	if r.standbyAfter == 0 {
		return nil
	}
	if r.standbyAfter < minStandby || r.standbyAfter > maxStandby {
		return invalid.Setting(standby.SettingAfter, "use 10s to 24h, or 0s", "%s is out of range", r.standbyAfter)
	}
	r.way, err = standby.ParseWay(get(standby.SettingWay).Text())
	return invalid.In(standby.SettingWay, err)
}

func (r *route) isStandby() bool { return r.standbyAfter > 0 }

func (r *route) standbyCondition() string { return "only while " + r.way.Top() + " is unreachable" }

// isOwnLink reports whether a path is that of the first link on the route's way, whose loss puts it
// on duty.
func (r *route) isOwnLink(path model.Path) bool {
	return path.Parent() == controller.LinksPath && path.Base() == r.way.Link
}

// standsBy reports whether the route is a standby route that is not active now.
func (r *activeRoute) standsBy() bool { return r.route.isStandby() && !r.cutOff }

// holdsBack is paging.Policy.StandsBy.
func (r *activeRoute) holdsBack(a *Alert) bool {
	return r.standsBy() && !lifecycle.IsCutOffDrill(a.ID, a.Labels)
}

// followWay forgets what the relays have reported once the route has another way, or none.
func (d *dispatcher) followWay(id string, r *activeRoute, way standby.Way) {
	if r.watch.Way.String() == way.String() {
		return
	}
	if r.watch.Open != 0 {
		d.queue.journal[standbyPrefix+id] = nil
	}
	r.watch, r.cutOff = standby.Watch{Way: way}, false
}

// watchWay updates whether a standby route's way has been down for standby_after.
func (d *dispatcher) watchWay(r *activeRoute, now time.Time) {
	if r.route.isStandby() {
		r.cutOff = r.watch.Observe(d.standby.Link(r.route.way.Link), now) >= r.route.standbyAfter
	}
}

// restoreWatch keeps a stored record only for the way that the route has now.
func (d *dispatcher) restoreWatch(id string, value []byte) error {
	var stored standby.Watch
	if err := json.Unmarshal(value, &stored); err != nil {
		return err
	}
	if r := d.routes[id]; r != nil && r.watch.Way.String() == stored.Way.String() {
		r.watch = stored
	} else {
		d.queue.journal[standbyPrefix+id] = nil
	}
	return nil
}

// reportLink saves a relay's report before it answers, because the relay will not soon repeat it.
// name is empty unless the relay has renamed its consumer. All relays report again to a changed way.
func (s *Service) reportLink(ctx context.Context, at *tree.Context, by access.Principal, up bool, name string) error {
	var way standby.Way
	var refusal error = model.Errorf(model.KindNotFound, "the route has been removed")
	err := s.inLoop(ctx, func(d *dispatcher) {
		if s.changed.Swap(false) {
			d.reconcile(context.WithoutCancel(ctx), true)
		}
		r := d.routes[at.ID.String()]
		if r == nil {
			return
		}

		way = r.watch.Way
		before := r.watch.Open
		refusal = r.watch.Report(by, up)
		if r.watch.Open != before {
			d.queue.journal[standbyPrefix+at.ID.String()] = marshal(r.watch)
			d.save(ctx, s.cfg.Now())
		}
	})
	if err != nil {
		return err
	}
	if refusal != nil || name == "" {
		return refusal
	}

	if err := model.CheckSegment(name); err != nil {
		return err
	}
	renamed := store.Setting{Name: standby.SettingWay, Value: model.String(way.Renamed(by, name).String())}
	_, err = s.cfg.Commits.Do(ctx, store.Commit{
		Class: store.ClassSettings, Changes: []store.Change{store.Set{Target: store.ByID(at.ID), Settings: []store.Setting{renamed}}},
		Conditions: []store.Condition{{Target: store.ByID(at.ID), Revision: at.Version}},
	})
	return err
}
