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
	"banyan/internal/text/clip"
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
	pollCandidates(ctx, &printerTest{at: at}, all, func(ctx context.Context, c *candidate) {
		texts := c.trialSettings(at)
		index := slices.Index(all, c) // the test for a printer is not among them
		if index < 0 {
			_ = h.inspect(ctx, c, texts, by)
			return
		}
		maps.Copy(texts, hints)
		refusals[index] = h.inspect(ctx, c, texts, by)
	})
	if !slices.Contains(refusals, nil) {
		return nil, refusals[len(all)-1]
	}
	return []model.Argument{{Name: "found", Value: h.proposals(at, all, by)}, {Name: "tried", Value: failedAttempts(all)}}, nil
}

// inspect polls a candidate with the given settings, unless the caller could not create such a device.
func (h *Hub) inspect(ctx context.Context, c *candidate, texts map[string]string, by access.Principal) (refusal error) {
	settings, err := h.authorizeTest(ctx, c.kind, texts, by)
	if err != nil {
		c.err = err
		return err
	}
	c.trial, c.err = h.Manager.Inspect(ctx, c.kind, settings)
	c.noteRedirect()
	return nil
}

// candidatesFor returns the candidates of the wanted kind, or of any, to which all hints apply.
func (h *Hub) candidatesFor(at parsedAddress, kind string, hints map[string]string) ([]*candidate, error) {
	all := slices.DeleteFunc(at.candidates(hints), func(c *candidate) bool {
		otherVersion := c.version != "" && hints["version"] != ""
		return !h.kinds.IsDevice(c.kind) || otherVersion || c.kind != cmp.Or(kind, c.kind)
	})
	if len(all) == 0 {
		return nil, devices.BadSetting("kind", "%.64q is not tried at such an address: http and prometheus take any, snmp a host, tcp a host with a port, and ping one without", kind)
	}

	for _, name := range sortedKeys(hints) {
		all = slices.DeleteFunc(all, func(c *candidate) bool { return h.kinds[c.kind].Schema.SettingIndex(name) < 0 })
		if len(all) == 0 {
			return nil, devices.BadSetting("hints", "no kind that is tried at such an address has the settings %.200s", strings.Join(sortedKeys(hints), " and "))
		}

		for _, c := range all {
			schema := h.kinds[c.kind].Schema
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
	for name, value := range c.service {
		texts[name] = value.String()
	}
	return texts
}

// trialSettings adds the settings that keep a trial short, and keep it from following redirects.
func (c *candidate) trialSettings(at parsedAddress) map[string]string {
	texts := c.settings()
	if c.kind == "http" {
		texts["max_redirects"] = "0"
	}
	if at.url == nil && c.kind != "ping" {
		texts[devices.SettingTimeout] = guessTimeout.String()
	}
	return texts
}

// noteRedirect clears the error of a website that redirects, since the trial has not requested its
// real page.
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

// proposals returns the table of the best candidates.
func (h *Hub) proposals(at parsedAddress, all []*candidate, by access.Principal) model.Value {
	table := proposalTable()
	for _, c := range bestCandidates(at, all) {
		label := labelOf(cmp.Or(c.reported("name"), at.Host))
		name := h.freeName(controller.DevicesPath, label, nil, by)
		table.Rows = append(table.Rows, c.row(name, label, h.existing(c, by)))
	}
	return model.TableValue(table)
}

// proposalTable returns an empty table for the rows of candidates, with further columns of text.
func proposalTable(more ...string) *model.Table {
	table := textTable("kind", "address", "profile", "checks", "name", "label", "description", "settings", "problem")
	table.Columns = append(table.Columns, model.Column{Name: "device", Type: model.TypeRef})
	table.Columns = append(table.Columns, textTable(more...).Columns...)
	return table
}

func (c *candidate) row(name, label string, device model.Value) []model.Value {
	settings, _ := json.Marshal(c.settings()) // texts can always be encoded
	row := textRow(c.kind, c.address, strings.Join(c.trial.Profiles, ", "), strings.Join(c.trial.Checks, ", "),
		name, label, c.reported("description"), string(settings), c.problem())
	return append(row, device)
}

func failedAttempts(all []*candidate) model.Value {
	table := textTable("kind", "address", "problem")
	for _, c := range all {
		isVariant := c.version != "" || c.service != nil
		if c.err != nil && !c.answered() && !isVariant {
			table.Rows = append(table.Rows, textRow(c.kind, c.address, c.problem()))
		}
	}
	return model.TableValue(table)
}

// freeName returns a name for a label that is not reserved, and that nothing in the folder has, as
// far as the caller may see.
func (h *Hub) freeName(folder model.Path, label string, reserved map[string]bool, by access.Principal) string {
	base := new(devices.Namer).Segment(strings.ToLower(label))
	for name, n := base, 2; ; n++ {
		path, _ := folder.Child(name) // a Namer's segments are valid, and leave room for a suffix
		c, taken := h.tree.Lookup(path)
		inUse := taken && h.router.Sees(by, &c)
		if !inUse && !reserved[name] {
			return name
		}
		name = base + "-" + strconv.Itoa(n)
	}
}

// existing returns a device with the candidate's kind and address that the caller may see, or no value.
func (h *Hub) existing(c *candidate, by access.Principal) model.Value {
	for _, d := range h.ownDevices() {
		if candidateOf(&d).key() == c.key() && h.router.Sees(by, &d) {
			return model.Ref(model.Address{Path: d.Path})
		}
	}
	return model.Value{}
}

// key is equal for candidates that poll the same thing.
func (c *candidate) key() string { return c.kind + " " + strings.TrimSuffix(c.address, "/") }

// candidateOf returns what a device polls.
func candidateOf(d *tree.Context) *candidate {
	return &candidate{kind: d.Schema.Kind, address: d.SettingNamed(addressSettings[d.Schema.Kind]).Text()}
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
