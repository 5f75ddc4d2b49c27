package tunnels

import (
	"fmt"
	"time"

	"banyan/access"
	"banyan/internal/invalid"
	"banyan/internal/net/tunnel"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/tree"
)

// grant is what a node's exports allow a caller.
type grant struct {
	list   tunnel.List
	lasts  time.Duration // from now, up to maxLength
	export string        // for messages
}

// authorize applies this node's rules to a tunnel, except for those about its address.
func (s *Service) authorize(who access.Principal, path model.Path, id model.ContextID) (tree.Context, grant, error) {
	at := model.Address{Path: path}
	device, err := s.Router.Look(who, operation, at)
	if err != nil || device.ID != id {
		return device, grant{}, model.Errorf(model.KindDenied, "the device is gone, or you may no longer see it")
	}
	entity := access.Entity{Path: path, Kind: device.Schema.Kind}
	if err := s.Router.Decide(who, entity, model.RightConfigure, true).Err(operation, at); err != nil {
		return device, grant{}, err
	}
	if err := s.checkDevice(who, &device); err != nil {
		return device, grant{}, err
	}

	if who.Link == "" {
		return device, grant{lasts: maxLength}, auth.CheckTunnels(s.Tree, who.Chain.Person.Name)
	}
	g, err := s.grantOf(s.Router.Decider().ExportsThatGive(who, entity, model.RightConfigure), controller.Own(&device))
	return device, g, err
}

// checkDevice refuses the devices to which no grant can allow a tunnel.
func (s *Service) checkDevice(who access.Principal, device *tree.Context) error {
	if !controller.Own(device) {
		return s.CheckApproved(device.Path)
	}
	if _, ofTenant := isolation.Above(s.Tree, device.Path); ofTenant {
		return model.Errorf(model.KindDenied, "a tenant's devices are reached only through its own probes")
	}
	if who.Link == "" {
		return invalid.Input("connect to it directly", "%s polls the device itself, and tunnels lead only to the sites below", s.Name)
	}
	return nil
}

// grantOf joins the lists of the exports that have not reached their end date.
func (s *Service) grantOf(exports []string, isSite bool) (grant, error) {
	var g grant
	lacking, expired := "NAME", false
	for _, name := range exports {
		path, _ := controller.ExportsPath.Child(name) // it is the name of a context
		export, there := s.Tree.Lookup(path)
		if !there {
			continue
		}
		list, _ := tunnel.ParseList(export.SettingNamed(tunnel.SettingAllow).Text()) // empty if it is invalid
		lasts := maxLength
		if until := export.SettingNamed(tunnel.SettingUntil); !until.IsNone() {
			lasts = min(lasts, until.Time().Std().Sub(s.Now()))
		}
		if len(list) > 0 && lasts > 0 {
			g = grant{list: append(g.list, list...), lasts: max(g.lasts, lasts), export: name}
		}
		lacking, expired = name, len(list) > 0
	}

	switch {
	case len(g.list) > 0:
		return g, nil
	case expired:
		return g, s.refusal(lacking, "its grant of tunnels has reached its end date", tunnel.SettingUntil+" TIME")
	case isSite:
		return g, s.refusal(lacking, "it does not allow tunnels", tunnel.SettingAllow+" ADDRESS:PORT")
	}
	return g, s.refusal(lacking, "it does not pass on tunnels", tunnel.SettingAllow+" "+tunnel.Below)
}

// Listed returns what the exports of this node's /system list for a peer. A local caller gets all lists.
func (s *Service) Listed(who access.Principal) tunnel.List {
	exports := s.Router.Decider().ExportsThatGive(who, access.Entity{Path: controller.SystemPath, Kind: controller.KindNode}, model.RightConfigure)
	if who.Link == "" {
		for _, export := range controller.DirectlyBelow(s.Tree, controller.ExportsPath) {
			exports = append(exports, export.Path.Base())
		}
	}
	g, _ := s.grantOf(exports, true) // a refusal lists nothing
	return g.list
}

// refusal names the export that lacks something, and the setting and value that would fix it.
func (s *Service) refusal(export, problem, fix string) error {
	return &model.Error{
		Kind: model.KindDenied, Node: s.Name, Detail: fmt.Sprintf("denied by %s, export %s: %s", s.Name, export, problem),
		Remedy: fmt.Sprintf("an administrator of %s can allow it there: banyan set /exports/%s:%s", s.Name, export, fix),
	}
}

// Warnings names the ports of industrial protocols that edits add to the exports.
func (s *Service) Warnings(by access.Principal, after controller.View) (all []string) {
	for _, export := range controller.DirectlyBelow(after, controller.ExportsPath) {
		if export.Schema.Kind != controller.KindExport || !controller.Sees(s.Router.Decider(), by, &export) {
			continue
		}
		listed := export.SettingNamed(tunnel.SettingAllow)
		if before, there := s.Tree.Lookup(export.Path); !there || !before.SettingNamed(tunnel.SettingAllow).Equal(listed) {
			list, _ := tunnel.ParseList(listed.Text()) // the edit was checked
			all = append(all, list.Warnings()...)
		}
	}
	return all
}
