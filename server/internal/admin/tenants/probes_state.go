package tenants

import (
	"context"
	"maps"
	"strings"

	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/alerting/alerts/builtin"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/federation/links"
	"banyan/server/internal/federation/offsite"
	"banyan/store"
	"banyan/tree"
)

// stateUnlinked is the state of a probe that has no link.
const stateUnlinked = "unlinked"

// provisionProbes creates what the tenants' probes lack: their contexts, as after an invitation by
// the provider, and the definition that reports their outages.
func (s *Service) provisionProbes(ctx context.Context) {
	s.linking.Lock()
	defer s.linking.Unlock()
	for path, probes := range isolation.Probes(s.Tree) {
		tenant, there := isolation.At(s.Tree, path)
		if !there {
			continue
		}
		if err := s.create(ctx, &tenant, s.missingForProbes(path, probes)); err != nil && ctx.Err() == nil {
			s.Log.Warn("a tenant cannot see the state of its probes yet", "tenant", path, "error", err)
		}
	}
}

func (s *Service) missingForProbes(tenant model.Path, probes []isolation.Probe) (changes []store.Change) {
	add := func(at model.Path, kind string, settings []store.Setting) {
		if schema := s.Kinds[kind].Schema; !s.Router.Has(at) {
			changes = append(changes, store.PutSchema{Schema: schema}, store.Create{ID: s.Commits.NewID(), Path: at, Schema: schema.Hash, Settings: settings})
		}
	}
	for _, probe := range probes {
		add(probe.Context(), isolation.KindProbe, nil)
	}
	add(model.MustPath(tenant.String()+"/alerts/probe-down"), alerts.KindDefinition, probeDown(tenant))
	return changes
}

// probeDown returns the settings of a definition like the node's link-down, for a tenant. It has
// another name, because consumers take link-down for the sign of a node's root.
func probeDown(tenant model.Path) (settings []store.Setting) {
	values := maps.Clone(builtin.Definitions["link-down"])
	values["watch"] = model.String(tenant.String() + "/" + isolation.FolderProbes + "/*:state")
	values["when"] = model.String(`value in ["` + strings.Join(builtin.LinkDownStates, `", "`) + `"]`)
	values["message"] = model.String("the probe {label} is down: {vars.detail}")
	for name, value := range values {
		settings = append(settings, store.Setting{Name: name, Value: value})
	}
	return settings
}

// publishProbes copies the state of their links to the contexts of a tenant's probes.
func (s *Service) publishProbes(tenant model.Path, probes []isolation.Probe) {
	linkOf := map[model.Path]string{}
	for _, probe := range probes {
		linkOf[probe.Context()] = probe.Link
	}

	folder, _ := tenant.Child(isolation.FolderProbes) // three short segments always fit
	for _, c := range controller.DirectlyBelow(s.Tree, folder) {
		if c.Schema.Kind == isolation.KindProbe {
			s.Enrolment.PublishValues(&c, s.valuesOfProbe(&c, linkOf[c.Path]))
		}
	}
}

func (s *Service) valuesOfProbe(probe *tree.Context, link string) map[string]model.Value {
	values := map[string]model.Value{variableSite: model.Ref(model.Address{Path: isolation.PointOf(probe.Path)})}
	c, linked := s.Enrolment.LinkNamed(link)
	for name, setting := range map[string]string{links.SettingApproval: links.SettingApproval, links.SettingJoinedFrom: links.SettingJoinedFrom, variableNode: links.SettingPeer} {
		values[name] = model.String("")
		if linked {
			values[name] = model.String(c.SettingNamed(setting).Text())
		}
	}
	if !linked {
		values[offsite.VariableKeptBackup] = model.Value{}
		values[links.VariableState] = model.String(stateUnlinked)
		values[controller.VariableDetail] = model.String("it has no invitation")
		values[links.VariableSince] = model.Value{}
		values[links.VariableSkew] = model.Value{}
		return values
	}

	if s.Variable(c.Path, links.VariableState).IsNone() { // the links have not started yet
		return values
	}
	for _, name := range []string{links.VariableState, controller.VariableDetail, links.VariableSince, links.VariableSkew, offsite.VariableKeptBackup} {
		values[name] = s.Variable(c.Path, name)
	}
	if links.ApprovalOf(&c) == links.ApprovalWaiting { // which is no outage
		values[links.VariableState] = model.String(links.ApprovalWaiting)
		values[controller.VariableDetail] = model.String("it joined from " + c.SettingNamed(links.SettingJoinedFrom).Text() + ", and waits for approval")
	}
	return values
}
