package devicehub

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"banyan/access"
	"banyan/devices"
	"banyan/internal/clip"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// FunctionPropose is the function of /devices that finds out what is at one address.
const FunctionPropose = "propose"

const (
	// guessTimeout is the default timeout for protocols that the address does not name.
	guessTimeout = 2 * time.Second
	// maxProposedText limits the names and descriptions that a device reports, in bytes.
	maxProposedText = 200
)

var proposeFunction = model.Function{
	Name: FunctionPropose, Right: model.RightConfigure,
	Description: "Tries one address, and proposes devices for what answers there. It creates nothing, but needs the rights to create them.",
	Parameters: []model.Field{
		{Name: "address", Type: model.TypeString, Description: "A URL, or a host name or IP address with an optional port."},
		{Name: "kind", Type: model.TypeString, Optional: true, Description: "The only kind to try: http, ping, prometheus, snmp or tcp."},
		{Name: "hints", Type: model.TypeTable, Optional: true, Secret: true, Description: "Settings, as a table with the columns name and value. Only kinds that have them all are tried. Secrets in it are not recorded."},
	},
	Results: []model.Field{
		{Name: "found", Type: model.TypeTable, Description: "One row per proposal, the best first: kind, address, profile, checks, name, label, description, settings (a JSON object, without the hints), problem, and device if one exists already."},
		{Name: "tried", Type: model.TypeTable, Description: "One row per attempt that failed: kind, address and problem."},
	},
}

// propose tests each device that may be at an address, under the rules of test.
func (h *Hub) propose(ctx context.Context, arguments []model.Argument, by access.Principal) ([]model.Argument, error) {
	at, err := parseAddress(devices.Argument(arguments, "address").Text())
	if err != nil {
		return nil, err
	}
	hints, err := hintTexts(devices.Argument(arguments, "hints"), model.Value{})
	if err != nil {
		return nil, err
	}
	all, err := h.candidatesFor(at, devices.Argument(arguments, "kind").Text(), hints)
	if err != nil {
		return nil, err
	}

	ctx, end, err := h.beginTest(ctx)
	if err != nil {
		return nil, err
	}
	defer end()
	ctx, stop := context.WithDeadline(ctx, discoverUntil(ctx, time.Now()))
	defer stop()

	refusals := make([]error, len(all))
	pollCandidates(ctx, at, all, func(ctx context.Context, c *candidate) {
		texts := c.trialSettings(at)
		index := slices.Index(all, c) // the test for a printer is not among them
		if index >= 0 {
			maps.Copy(texts, hints)
		}

		var settings devices.Settings
		if settings, c.err = h.mayTest(ctx, c.kind, texts, by); c.err == nil {
			c.trial, c.err = h.Manager.Inspect(ctx, c.kind, settings)
			c.noteRedirect()
		} else if index >= 0 {
			refusals[index] = c.err
		}
	})
	if !slices.Contains(refusals, nil) {
		return nil, refusals[len(all)-1]
	}
	return []model.Argument{{Name: "found", Value: h.proposals(at, all, by)}, {Name: "tried", Value: failedAttempts(all)}}, nil
}

// candidatesFor returns the candidates of the wanted kind, or of any, to which all hints apply.
func (h *Hub) candidatesFor(at typedAddress, kind string, hints map[string]string) ([]*candidate, error) {
	all := slices.DeleteFunc(at.candidates(), func(c *candidate) bool {
		otherVersion := c.version != "" && hints["version"] != ""
		return !h.kinds[c.kind] || otherVersion || c.kind != cmp.Or(kind, c.kind)
	})
	if len(all) == 0 {
		return nil, devices.BadSetting("kind", "%.64q is not tried at such an address: http and prometheus take any, snmp a host, tcp a host with a port, and ping one without", kind)
	}

	for _, name := range sortedKeys(hints) {
		all = slices.DeleteFunc(all, func(c *candidate) bool { return h.all[c.kind].Schema.SettingIndex(name) < 0 })
		if len(all) == 0 {
			return nil, devices.BadSetting("hints", "no kind that is tried at such an address has the settings %.200s", strings.Join(sortedKeys(hints), " and "))
		}

		for _, c := range all {
			schema := h.all[c.kind].Schema
			guessesScheme := (at.url == nil || at.schemeless) && addressSettings[c.kind] == "url"
			switch {
			case name == addressSettings[c.kind]:
				return nil, devices.BadSetting(name, "it follows from the address")
			case guessesScheme && schema.Settings[schema.SettingIndex(name)].Secret:
				return nil, devices.BadSetting("address", "with %s it must be a URL with its scheme, so that the secret is not sent unencrypted by a guess", name)
			}
		}
	}
	return all, nil
}

// settings returns what the device needs besides the hints.
func (c *candidate) settings() map[string]string {
	texts := map[string]string{addressSettings[c.kind]: c.address}
	if c.version != "" {
		texts["version"] = c.version
	}
	return texts
}

// trialSettings adds what keeps a trial short, and at its address.
func (c *candidate) trialSettings(at typedAddress) map[string]string {
	texts := c.settings()
	if c.kind == "http" {
		texts["max_redirects"] = "0"
	}
	if at.url == nil && c.kind != "ping" {
		texts[devices.SettingTimeout] = guessTimeout.String()
	}
	return texts
}

// noteRedirect withholds the verdict on a website whose real page the trial has not requested.
func (c *candidate) noteRedirect() {
	if status := c.trial.Values["status"].Int64(); c.kind == "http" && status/100 == 3 {
		c.err = nil
		c.trial.Values["description"] = model.String("It redirects. The page behind that is checked once you have added it.")
	}
}

func (c *candidate) problem() string {
	if c.err == nil {
		return ""
	}
	return strings.ToValidUTF8(c.err.Error(), "?")
}

// reported returns a text that the device has reported, as one short line.
func (c *candidate) reported(variable string) string {
	v := c.trial.Values[variable]
	if v.Type() != model.TypeString {
		return ""
	}
	line := strings.Join(strings.Fields(v.Text()), " ")
	if len(line) > maxProposedText {
		return clip.Prefix(line, maxProposedText) + "..."
	}
	return line
}

func (h *Hub) proposals(at typedAddress, all []*candidate, by access.Principal) model.Value {
	table := textTable("kind", "address", "profile", "checks", "name", "label", "description", "settings", "problem")
	table.Columns = append(table.Columns, model.Column{Name: "device", Type: model.TypeRef})
	for _, c := range bestCandidates(at, all) {
		label := labelOf(cmp.Or(c.reported("name"), at.Host))
		settings, _ := json.Marshal(c.settings()) // texts can always be encoded
		row := textRow(c.kind, c.address, strings.Join(c.trial.Profiles, ", "), strings.Join(c.trial.Checks, ", "),
			h.freeName(label, by), label, c.reported("description"), string(settings), c.problem())
		table.Rows = append(table.Rows, append(row, h.existing(c, by)))
	}
	return model.TableValue(table)
}

func failedAttempts(all []*candidate) model.Value {
	table := textTable("kind", "address", "problem")
	for _, c := range all {
		if c.err != nil && !c.answered() && c.version == "" {
			table.Rows = append(table.Rows, textRow(c.kind, c.address, c.problem()))
		}
	}
	return model.TableValue(table)
}

// freeName returns a name for a label that nothing in /devices has, as far as the caller may see.
func (h *Hub) freeName(label string, by access.Principal) string {
	base := new(devices.Namer).Segment(strings.ToLower(label))
	for name, n := base, 2; ; n++ {
		path, _ := controller.DevicesPath.Child(name) // a Namer's segments are valid, and leave room for a suffix
		if c, taken := h.tree.Lookup(path); !taken || !h.router.Sees(by, &c) {
			return name
		}
		name = base + "-" + strconv.Itoa(n)
	}
}

// existing returns a device with the candidate's kind and address that the caller may see, or no value.
func (h *Hub) existing(c *candidate, by access.Principal) model.Value {
	plain := func(address string) string { return strings.TrimSuffix(address, "/") }
	var same []tree.Context
	h.tree.Walk(controller.DevicesPath, nil, func(d *tree.Context) bool {
		if controller.Own(d) && d.Schema.Kind == c.kind && plain(d.SettingNamed(addressSettings[c.kind]).Text()) == plain(c.address) {
			same = append(same, *d)
		}
		return true
	})

	for i := range same {
		if h.router.Sees(by, &same[i]) {
			return model.Ref(model.Address{Path: same[i].Path})
		}
	}
	return model.Value{}
}

func textTable(columns ...string) *model.Table {
	table := &model.Table{}
	for _, name := range columns {
		table.Columns = append(table.Columns, model.Column{Name: name, Type: model.TypeString})
	}
	return table
}

func textRow(texts ...string) (row []model.Value) {
	for _, text := range texts {
		row = append(row, model.String(text))
	}
	return row
}
