package oncall

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"banyan/access"
	"banyan/internal/invalid"
	"banyan/internal/schedule"
	"banyan/model"
	"banyan/server/internal/alerting/oncall/rota"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/releases"
	"banyan/store"
)

const (
	maxLayers    = 10
	maxLayerName = 64
	// baseLayer is the name of the rotation in the settings users, shift, start and hours.
	baseLayer = "base"
)

// Check validates a rota. It accepts a removed user whom the rota already names, so that the rota
// stays editable.
func (s *Service) Check(ctx context.Context, p *controller.Proposal) error {
	if p.Op == controller.OpRemove {
		p.Also = append(p.Also, store.DeleteRecord{Space: pastSpace, Key: p.Path.String()})
		return nil
	}
	_, inTenant := isolation.Above(p.Tree, p.Path)
	if isolation.Relative(p.Tree, p.Path).Parent() != Folder {
		return controller.Misplaced(Kind, Folder)
	}
	if inTenant && !s.cfg.Releases.AllRun(releases.Format7) {
		return invalid.Input("finish the upgrade first", "an older release would notify the node's users for a tenant's rota")
	}
	if _, given := p.Given(settingOverrides); given {
		return invalid.Setting(settingOverrides, "call add_override or remove_override", "this setting is written by the node")
	}
	r, err := rotaOf(p.After)
	if err != nil {
		return err
	}

	known := namedBy(p)
	for _, l := range r.Layers {
		setting := settingLayers
		if l.Name == baseLayer {
			setting = settingUsers
		}
		for _, name := range l.Users {
			_, there := userIn(p.Tree, name)
			remedy := "name users of the rota's own node"
			if inTenant {
				d := s.directoryAt(p.Path)
				there, remedy = d.Has(name) || IsExpected(ctx, d.home.String()+"/users/"+name), "name users of the tenant, like "+d.home.Base()+".NAME"
			}
			if !there && !slices.Contains(known, name) {
				return invalid.Setting(setting, remedy, "there is no user %.64q", name)
			}
		}
	}
	return s.keepPastOf(ctx, p)
}

// Warnings describes the effects of a proposed change of rotas and users: where somebody else would
// be on call at once, or nobody during some shifts.
func (s *Service) Warnings(by access.Principal, after controller.View) (warnings []string) {
	now := s.cfg.Now()
	onCallIn := func(view controller.View, path model.Path) (user string) {
		if c, there := view.Lookup(path); there {
			if r, err := rotaOf(c.SettingNamed); err == nil {
				user = r.At(now).User
			}
		}
		return cmp.Or(user, "nobody")
	}
	for _, c := range s.ownRotas() {
		if was, is := onCallIn(s.cfg.Tree, c.Path), onCallIn(after, c.Path); was != is {
			warnings = append(warnings, fmt.Sprintf("This puts %s on call for %s at once, in place of %s.", is, c.Path, was))
		}
		if controller.Sees(s.cfg.Router.Decider(), by, &c) {
			for _, user := range s.departingUsers(c.Path, after) {
				warnings = append(warnings, fmt.Sprintf("Nobody will be on call for %s during the shifts of %s. Replace them in that rota.", c.Path, user))
			}
		}
	}
	return warnings
}

// departingUsers returns the users who still have turns in a rota, but are newly disabled or
// removed in the view after.
func (s *Service) departingUsers(path model.Path, after controller.View) (users []string) {
	c, there := after.Lookup(path)
	if !there {
		return nil
	}
	r, err := rotaOf(c.SettingNamed)
	if err != nil {
		return nil
	}

	users = []string{r.At(s.cfg.Now()).User}
	for _, l := range r.Layers {
		users = append(users, l.Users...)
	}
	enabled := func(view controller.View, name string) bool {
		user, there := userIn(view, name)
		return there && user.SettingNamed(auth.SettingEnabled).Bool()
	}
	slices.Sort(users)
	return slices.DeleteFunc(slices.Compact(users), func(name string) bool { return !enabled(s.cfg.Tree, name) || enabled(after, name) })
}

// namedBy returns the users that a rota had before a proposal.
func namedBy(p *controller.Proposal) (users []string) {
	if p.At == nil {
		return nil
	}
	if before, err := rotaOf(p.At.SettingNamed); err == nil {
		for _, l := range before.Layers {
			users = append(users, l.Users...)
		}
	}
	return users
}

func rotaOf(get func(string) model.Value) (*rota.Rota, error) {
	r := &rota.Rota{Overrides: overridesOf(get(settingOverrides))}
	var err error
	zone := get(settingTimezone).Text()
	if r.Zone, err = schedule.ParseZone(zone); err != nil || zone == "Local" { // which other tiers could not show
		return nil, invalid.Setting(settingTimezone, "write it like Europe/Berlin or UTC", "%.60q is not the name of a time zone", zone)
	}
	if r.Holidays, err = rota.ParseHolidays(get(settingHolidays).Text()); err != nil {
		return nil, invalid.In(settingHolidays, err)
	}

	base := rota.LayerText{
		Name: baseLayer, Users: get(settingUsers).Text(), Shift: get(settingShift).Duration().String(),
		Start: get(settingStart).Text(), Hours: get(settingHours).Text(),
	}
	further := cmp.Or(get(settingLayers).Table(), &model.Table{})
	if base.Users != "" || base.Hours != "" || len(further.Rows) == 0 {
		l, err := rota.ParseLayer(base)
		if err != nil {
			return nil, err
		}
		r.Layers = append(r.Layers, l)
	}

	layers, err := layersOf(further, base)
	r.Layers = append(r.Layers, layers...)
	return r, err
}

// layersOf converts the table of layers. An empty shift or start is that of the base.
func layersOf(table *model.Table, base rota.LayerText) (layers []rota.Layer, err error) {
	if len(table.Rows) > maxLayers {
		return nil, invalid.Setting(settingLayers, "", "%d layers, at most %d are allowed", len(table.Rows), maxLayers)
	}
	for _, c := range table.Columns {
		if !slices.Contains(layerFields, c.Name) || c.Type != model.TypeString {
			return nil, invalid.Setting(settingLayers, "use text columns from "+strings.Join(layerFields, ", "), "there is no %s column %.40q", c.Type, c.Name)
		}
	}

	taken := map[string]bool{baseLayer: true}
	for i, row := range table.Rows {
		cell := cellsOf(table, row)
		name := cmp.Or(cell.Text("name", ""), fmt.Sprint("layer ", i+1))
		if taken[name] || len(name) > maxLayerName {
			return nil, invalid.Setting(settingLayers, "", "layer %d needs a name of its own, other than base, of at most %d bytes", i+1, maxLayerName)
		}
		taken[name] = true

		l, err := rota.ParseLayer(rota.LayerText{
			Name: name, Users: cell.Text("users", ""), Shift: cmp.Or(cell.Text("shift", ""), base.Shift),
			Start: cmp.Or(cell.Text("start", ""), base.Start), End: cell.Text("end", ""),
			Hours: cell.Text("hours", ""), Holidays: cell.Text("holidays", ""),
		})
		if err != nil {
			wrong := &model.Error{Detail: err.Error()}
			errors.As(err, &wrong)
			return nil, invalid.Setting(settingLayers, wrong.Remedy, "layer %d, %s: %s", i+1, wrong.Name, wrong.Detail)
		}
		layers = append(layers, l)
	}
	return layers, nil
}

// cellsOf returns the values of a row by the names of their columns.
func cellsOf(table *model.Table, row []model.Value) controller.Arguments {
	cells := controller.Arguments{}
	for i, c := range table.Columns {
		cells[c.Name] = row[i]
	}
	return cells
}

type expectedKey struct{}

// Expecting returns a context for a dry run, in which rotas and routes may name users who have yet to be added.
// Each is given as /tenants/TENANT/users/NAME.
func Expecting(ctx context.Context, users []string) context.Context {
	return context.WithValue(ctx, expectedKey{}, users)
}

// IsExpected reports whether a user was given to Expecting.
func IsExpected(ctx context.Context, user string) bool {
	users, _ := ctx.Value(expectedKey{}).([]string)
	return slices.Contains(users, user)
}
