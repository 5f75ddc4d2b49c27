package statuspages

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"banyan/access"
	"banyan/devices"
	"banyan/internal/invalid"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/runas"
	"banyan/server/internal/core/subjects"
	"banyan/tree"
)

// maxRows bounds the devices of a page, and so the history that a visitor can have the node read.
const maxRows = 200

var serviceColumns = []model.Column{{Name: "name", Type: model.TypeString}, {Name: "device", Type: model.TypeString}}

// pathInText finds a path in a name. Moving that context would rewrite the name, and so publish the
// new path.
var pathInText = regexp.MustCompile(`(^|[\s,="'])/\w`)

// service is a public name for one or more devices.
type service struct {
	name  string
	paths []model.Path
}

// parseServices reads the setting services.
func parseServices(value model.Value) (all []service, err error) {
	table := value.Table()
	if table == nil || len(table.Rows) == 0 {
		return nil, nil
	}
	nameAt := slices.Index(table.Columns, serviceColumns[0])
	deviceAt := slices.Index(table.Columns, serviceColumns[1])
	if len(table.Columns) != len(serviceColumns) || min(nameAt, deviceAt) < 0 {
		return nil, invalid.Setting(settingServices, "", "its columns must be the texts name and device")
	}
	if len(table.Rows) > maxRows {
		return nil, invalid.Setting(settingServices, "", "it has %d devices, and the limit is %d", len(table.Rows), maxRows)
	}

	for i, row := range table.Rows {
		name := strings.TrimSpace(row[nameAt].Text())
		if err := checkLine(settingServices, fmt.Sprintf("the name in row %d", i+1), name); err != nil {
			return nil, err
		}
		if pathInText.MatchString(name) {
			return nil, invalid.Setting(settingServices, "choose a name for the public", "the name in row %d has a path in it", i+1)
		}
		path, err := model.ParsePath(strings.TrimSpace(row[deviceAt].Text()))
		if err != nil {
			return nil, invalid.Setting(settingServices, "", "the device in row %d: %v", i+1, err)
		}

		at := slices.IndexFunc(all, func(s service) bool { return s.name == name })
		if at < 0 {
			at = len(all)
			all = append(all, service{name: name})
		}
		all[at].paths = append(all[at].paths, path)
	}
	return all, nil
}

// checkServices refuses a new device that the author cannot read. One that was there before may stay,
// so that a page can be edited after a device has gone.
func checkServices(p *controller.Proposal) error {
	all, err := parseServices(p.After(settingServices))
	if err != nil {
		return err
	}
	if len(all) == 0 {
		return invalid.Setting(settingServices, "", "a status page needs at least one service")
	}

	var before []service
	if p.At != nil {
		before, _ = parseServices(p.At.SettingNamed(settingServices)) // if it is invalid, every device is new
	}
	for _, svc := range all {
		for _, path := range svc.paths {
			wasThere := slices.ContainsFunc(before, func(s service) bool { return slices.Contains(s.paths, path) })
			if _, readable := findDevice(p.Tree, p.Rights, p.By, path); !readable && !wasThere {
				return invalid.Setting(settingServices, "", "there is no device %s that this page can show", path)
			}
		}
	}
	return nil
}

// findDevice returns the device at a path, if a user may read its state.
func findDevice(in controller.View, rights *access.Decider, who access.Principal, path model.Path) (tree.Context, bool) {
	c, exists := in.Lookup(path)
	if !exists || !subjects.IsDevice(c.Schema) || !controller.Sees(rights, who, &c) {
		return tree.Context{}, false
	}
	state := access.Entity{Path: path, Kind: c.Schema.Kind, Name: devices.VariableState, Sort: model.EntryVariable}
	return c, rights.Decide(access.Question{Principal: who, Entity: state, Need: model.RightView}).Allowed
}

// visibleServices holds the devices of a page's services that its author may see at one time.
type visibleServices struct {
	author   access.Principal
	services []visibleService
}

type visibleService struct {
	name    string
	devices []tree.Context
	missing int // devices that are gone or hidden
}

// key identifies the service's devices. It is the cache key for uptime, so cached uptime is not shown
// once one of the devices is withdrawn.
func (s *visibleService) key() string {
	parts := []string{fmt.Sprint(s.missing)}
	for i := range s.devices {
		parts = append(parts, s.devices[i].ID.String())
	}
	return strings.Join(parts, " ")
}

// authorOf returns the author of a page. The author of a tenant's page is scoped to the tenant.
func (s *Service) authorOf(page *tree.Context) (who access.Principal, present bool) {
	author, err := runas.ParseWatcher(page.SettingNamed(runas.SettingPrincipal).Text())
	if err != nil {
		return who, false
	}
	return author.Principal, author.Present(s.cfg.Tree, s.cfg.Decider(), page.Path, kindPage)
}

func (s *Service) visibleServicesOf(page *tree.Context) visibleServices {
	author, present := s.authorOf(page)
	all, _ := parseServices(page.SettingNamed(settingServices)) // Check has accepted it
	visible := visibleServices{author: author}
	rights := s.cfg.Decider()
	ids := deviceIDsOf(page)
	for _, svc := range all {
		found := visibleService{name: svc.name}
		for _, path := range svc.paths {
			if device, readable := s.locate(ids, rights, author, path); readable && present {
				found.devices = append(found.devices, device)
			} else {
				found.missing++
			}
		}
		visible.services = append(visible.services, found)
	}
	return visible
}
