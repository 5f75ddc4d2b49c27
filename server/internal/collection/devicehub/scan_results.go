package devicehub

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"banyan/access"
	"banyan/internal/text/clip"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/store"
	"banyan/tree"
)

// The outcomes of a scan for one machine.
const (
	outcomeNew       = "new"
	outcomeMonitored = "monitored"
	outcomeCreated   = "created"
	outcomeFailed    = "failed" // it could not be created
	outcomeSilent    = "silent"
)

// table returns the rows of a scan, and creates the devices if that was requested.
func (s *scanner) table(ctx context.Context, machines []*machine) model.Value {
	table := proposalTable("target", "outcome", "note")
	monitors := s.hub.monitors(s.by)
	names, labels := map[string]bool{}, s.hub.labels(s.by)
	for _, m := range mergeDuplicates(machines) {
		c := m.best
		outcome := outcomeNew
		note := m.note()
		switch {
		case c != nil:
			note = strings.TrimSpace(m.aliasNote() + " " + note)
		case m.listed || note != "":
			c = m.silentCandidate()
			outcome = outcomeSilent
		default:
			continue
		}

		label := labelOf(cmp.Or(c.reported("name"), m.title()))
		name := s.hub.freeName(s.under, label, names, s.by)
		names[name] = true

		device := m.existingDevice(c, monitors)
		if device.IsNone() {
			label = freeLabel(label, labels)
		}
		switch {
		case outcome == outcomeSilent:
		case !device.IsNone():
			outcome = outcomeMonitored
		case s.create:
			outcome = outcomeCreated
			var err error
			device, err = s.add(ctx, c, name, label)
			if err != nil {
				outcome = outcomeFailed
				c.err = err
			}
		}
		table.Rows = append(table.Rows, append(c.row(name, label, device), textRow(m.text, outcome, note)...))
	}
	return model.TableValue(table)
}

// existingDevice returns the device that monitors a machine at any of its addresses, or no value.
func (m *machine) existingDevice(c *candidate, monitors map[string]model.Value) model.Value {
	keys := []string{exactPrefix + c.exactKey(), c.key()}
	for _, one := range append([]*machine{m}, m.aliases...) {
		if one.isHost() {
			keys = append(keys, strings.ToLower(one.Host))
		}
	}
	for _, key := range keys {
		if device := monitors[key]; !device.IsNone() {
			return device
		}
	}
	return model.Value{}
}

// labels returns the labels of the devices that the caller may see.
func (h *Hub) labels(by access.Principal) map[string]bool {
	found := map[string]bool{}
	for _, d := range h.ownDevices() {
		if h.router.Sees(by, &d) {
			found[d.Label] = true
		}
	}
	return found
}

// freeLabel adds a number to a label that is taken, and marks the result as taken. A URL's query
// would say more than a number, but can hold a secret.
func freeLabel(wanted string, taken map[string]bool) string {
	label := wanted
	for n := 2; taken[label]; n++ {
		suffix := fmt.Sprintf(" (%d)", n)
		label = clip.Prefix(wanted, store.MaxLabelBytes-len(suffix)) + suffix
	}
	taken[label] = true
	return label
}

// title names a machine that reports no name. The port or the path tells the targets of one host apart.
func (t *target) title() string {
	switch {
	case t.url != nil && t.url.Path == "/":
		return t.url.Host
	case t.url != nil:
		return t.url.Host + t.url.Path
	case t.Port != 0:
		return t.withPort(t.Port)
	}
	return t.Host
}

// note says which port was not tried, unless SNMP has identified the machine as a printer.
func (m *machine) note() string {
	i := slices.IndexFunc(m.all, func(c *candidate) bool { return c.withheld })
	isKnownPrinter := m.best != nil && slices.Contains(m.best.trial.Profiles, "printer")
	if i < 0 || isKnownPrinter {
		return ""
	}
	reason := strings.TrimPrefix(m.all[i].problem(), "not tried, ")
	return fmt.Sprintf("Nothing was sent to port %d, %s.", cmp.Or(m.port(), portNodeExporter), reason)
}

// silentCandidate returns the candidate to show for a target where nothing has answered. A URL can
// still be added as a website, unless its polls might print.
func (m *machine) silentCandidate() *candidate {
	i := slices.IndexFunc(m.all, func(c *candidate) bool { return c.kind == "http" })
	if m.url != nil && i >= 0 && !m.all[i].mayPrint {
		return m.all[i]
	}
	if m.note() != "" {
		return &candidate{}
	}
	return &candidate{err: model.Errorf(model.KindUnavailable, "nothing answers there")}
}

// add creates a device with the caller's rights.
func (s *scanner) add(ctx context.Context, c *candidate, name, label string) (model.Value, error) {
	path, err := s.under.Child(name)
	if err != nil {
		return model.Value{}, err
	}
	_, settings, err := s.hub.typedSettings(c.kind, s.withHints(c, c.settings()))
	if err != nil {
		return model.Value{}, err
	}
	_, err = s.hub.router.Execute(ctx, s.by, router.Request{Op: controller.OpCreate, Path: path, Kind: c.kind, Label: label, Arguments: settings})
	if err != nil {
		return model.Value{}, err
	}
	return model.Ref(model.Address{Path: path}), nil
}

// exactPrefix sets exact keys apart, so that the device of /b is found before that of /b/.
const exactPrefix = "="

// monitors returns the devices that the caller may see, by their keys and by their hosts in lower case.
func (h *Hub) monitors(by access.Principal) map[string]model.Value {
	found := map[string]model.Value{}
	for _, d := range h.ownDevices() {
		if !h.router.Sees(by, &d) {
			continue
		}
		c := candidateOf(&d)
		for _, key := range append(h.hostsOf(&d), c.key(), exactPrefix+c.exactKey()) {
			if found[key].IsNone() {
				found[key] = model.Ref(model.Address{Path: d.Path})
			}
		}
	}
	return found
}

// hostsOf returns the host that a device polls, and the IP address at which it has last reached that.
func (h *Hub) hostsOf(d *tree.Context) (hosts []string) {
	values := []model.Value{d.SettingNamed("address"), d.SettingNamed("host"), d.SettingNamed("url"), d.SettingNamed("server")}
	if d.SettingNamed("proxy").Text() == "" {
		for _, variable := range []string{"ip_address", "server_address"} {
			reading, _ := h.tree.Read(model.Address{Path: d.Path, Name: variable}) // most kinds lack it
			values = append(values, reading.Sample.Value)
		}
	}

	for _, v := range values {
		if ip, ok := addressIn(v); ok {
			hosts = append(hosts, ip.String())
		} else if at, err := parseAddress(v.Text()); err == nil {
			hosts = append(hosts, strings.ToLower(at.Host))
		}
	}
	return hosts
}
