package topologies

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"banyan/devices"
	"banyan/devices/profiles"
	"banyan/model"
	"banyan/proto/apiv1"
)

// rack is a driver whose devices all show the same rows, which a test changes.
type rack struct {
	mu          sync.Mutex // guards the rest
	rows        map[string]rackRow
	dead        bool
	certificate time.Time
	uptime      func() time.Duration   // nil if it has none
	speeds      map[string]float64     // of the one row of a second table
	aliases     map[string]string      // of the rows
	more        []profiles.DeviceCheck // besides rackChecks
}

type rackRow struct {
	link        string
	heat, limit float64 // a limit of 0 is not supported, and a negative one is unreadable
}

var (
	rackSchema = model.Schema{
		Kind: "rack", Traits: model.Traits{Tenants: model.Refused},
		Settings: []model.Setting{
			{Name: "only", Means: model.Plain, Type: model.TypeString, Default: model.String(""), Right: model.RightConfigure},
			{Name: "address", Means: model.Plain, Type: model.TypeString, Default: model.String(""), Right: model.RightConfigure},
		},
		Variables: []model.Variable{{Name: "certificate_not_after", Type: model.TypeTime}, {Name: "uptime", Type: model.TypeDuration}},
	}
	rackRowSchema = &model.Schema{Kind: "rack.slot", Variables: []model.Variable{
		{Name: "link", Type: model.TypeString}, {Name: "heat", Type: model.TypeFloat64, Unit: "°C"}, {Name: "limit", Type: model.TypeFloat64},
		{Name: "alias", Type: model.TypeString},
	}}
	rackChecks = []profiles.DeviceCheck{
		{
			Name: "heat", Table: "slots", Variable: "heat", Hysteresis: 3, Delay: 30 * time.Second, Message: "{label} is at {measure} {unit}",
			Where: `vars.link != "odd"`, Transient: `vars.link == "virtual"`, Identity: "alias",
			Warning: profiles.Level{Threshold: new(60.0)}, Critical: profiles.Level{Threshold: new(80.0), Limit: "vars.limit"},
		},
		{Name: "link", Table: "slots", Variable: "link", AfterBoot: 3 * time.Minute, Identity: "alias", Learn: `value == "up"`, Warning: profiles.Level{When: `value == "down"`}, Message: "{device}: {label} is down"},
		{Name: "changes", Table: "slots", Variable: "limit", Unless: `vars.link != "up"`, Window: 10 * time.Minute, Warning: profiles.Level{Threshold: new(500.0)}, Message: "{label} keeps changing"},
		{Name: "slow", Table: "ports", Variable: "limit", Below: true, Strict: true, Peak: true, Message: "{label} runs at {measure} instead of {threshold}"},
		{
			Name: "expiry", Variable: "certificate_not_after", Where: "value != null", Measure: "(value - now).getHours() / 24", Unit: "days", Below: true,
			Warning: profiles.Level{Threshold: new(14.0)}, Critical: profiles.Level{Threshold: new(3.0)}, Message: "{measure} days left",
		},
	}
)

func (*rack) Schema() *model.Schema          { return new(rackSchema) }
func (*rack) Checks() []profiles.DeviceCheck { return rackChecks }

func (r *rack) Open(s devices.Settings) (devices.Device, error) {
	return &rackDevice{rack: r, only: s["only"].Text(), ports: devices.Rows{Segment: "ports", Label: "Ports"}, slots: devices.Rows{Segment: "slots", Label: "Slots"}}, nil
}

func (r *rack) change(f func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	f()
}

func (r *rack) put(name string, row rackRow) { r.change(func() { r.rows[name] = row }) }

type rackDevice struct {
	devices.Device // it has no functions and nothing to write
	rack           *rack
	slots, ports   devices.Rows
	only           string // the one row to show, if it is set
	answered       bool   // guarded by the rack
}

func (*rackDevice) Close() error { return nil }

func (d *rackDevice) Checks() (checks []profiles.DeviceCheck, known bool) {
	d.rack.change(func() {
		if known, checks = d.answered, rackChecks; d.rack.more != nil {
			checks = slices.Concat(rackChecks, d.rack.more)
		}
	})
	return checks, known
}

func (d *rackDevice) Poll(_ context.Context, p devices.Publisher) error {
	var shown map[string]rackRow
	var dead bool
	var speeds map[string]float64
	var aliases map[string]string
	own := devices.Update{Source: model.TimeOf(time.Now())}
	d.rack.change(func() {
		speeds, aliases = maps.Clone(d.rack.speeds), maps.Clone(d.rack.aliases)
		if shown, dead = maps.Clone(d.rack.rows), d.rack.dead; !d.rack.certificate.IsZero() {
			own.Value = model.Instant(model.TimeOf(d.rack.certificate))
		}
	})
	if dead {
		return model.Errorf(model.KindTimeout, "no answer")
	}
	for name, speed := range speeds {
		to, err := d.ports.Place(p, []devices.Row{{Name: name, Schema: rackRowSchema}})
		if err != nil {
			return err
		}
		to[0].Publish([]devices.Update{{Variable: 2, Value: model.Float64(speed), Source: own.Source}})
	}
	var rows []devices.Row
	for name := range shown {
		if d.only == "" || d.only == name {
			rows = append(rows, devices.Row{Name: name, Schema: rackRowSchema})
		}
	}
	to, err := d.slots.Place(p, rows)
	for i := range to {
		row := shown[rows[i].Name]
		limit := devices.Update{Variable: 2, Value: model.Float64(row.limit), Source: own.Source}
		if row.limit == 0 {
			limit.Value, limit.Quality = model.Value{}, model.Quality{Level: model.Bad, Reason: model.ReasonUnsupported}
		} else if row.limit < 0 {
			limit.Value, limit.Quality = model.Value{}, model.Quality{Level: model.Bad, Reason: model.ReasonFailed}
		}
		alias := devices.Update{Variable: 3, Value: model.String(aliases[rows[i].Name]), Source: own.Source}
		to[i].Publish([]devices.Update{{Value: model.String(row.link), Source: own.Source}, {Variable: 1, Value: model.Float64(row.heat), Source: own.Source}, limit, alias})
	}
	p.Publish([]devices.Update{own})
	d.rack.change(func() {
		if d.answered = true; d.rack.uptime != nil {
			p.Publish([]devices.Update{{Variable: 1, Value: model.Duration(d.rack.uptime()), Source: own.Source}})
		}
	})
	return err
}

const rackTiers = `
network: racks
nodes:
  hq: {}
  berlin:
    devices:
      /devices/r1: {kind: rack, poll_interval: 2s}
links:
  - {provider: berlin, consumer: hq, dials: provider, export: {paths: ["/**"], right: %s}, mount: /sites/berlin, events: none}
users:
  hq:
    partial: [{pattern: "/sites/berlin/devices/r1/slots/b/**", right: none}, {pattern: "/**", right: configure}]
`

// inRacks runs f with the device r1 at berlin, whose slot a is up and whose slot b has never been.
func inRacks(t *testing.T, right string, f func(n *alertNetwork, r *rack)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)))
		r := &rack{rows: map[string]rackRow{"a": {"up", 20, 0}, "b": {"down", 20, 100}}}
		topology, err := Check("test.yaml", fmt.Appendf(nil, rackTiers, right), []devices.Driver{r})
		if err != nil {
			t.Fatal(err)
		}
		s, err := Start(context.Background(), topology, Options{Dir: t.TempDir(), Drivers: []devices.Driver{r}})
		if err != nil {
			t.Fatal(err)
		}
		n := &alertNetwork{t, s, map[string]*Client{}}
		defer func() {
			for _, c := range n.clients {
				c.Close()
			}
			if err := n.Close(); err != nil {
				t.Error(err)
			}
		}()
		n.set("hq", "/alerts/link-down:enabled", "false")
		n.set("berlin", "/alerts/device-down:message", "{name} is down")
		n.set("berlin", "/alerts/device-down:close_after", "0s")
		n.expect(5*time.Second, "hq")
		f(n, r)
	})
}

// callChecks calls a function of berlin's /checks. Paths in the arguments are as berlin has them.
func (n *alertNetwork) callChecks(place, function string, arguments ...string) (*apiv1.CallResponse, error) {
	root := "/sites/berlin"
	if place == "berlin" {
		root = ""
	}
	q := &apiv1.CallRequest{Path: root + "/checks", Function: function, Texts: map[string]string{}}
	for _, a := range arguments {
		name, text, _ := strings.Cut(a, "=")
		if q.Texts[name] = text; name == "path" {
			q.Texts[name] = root + text
		}
	}
	return n.at(place).Tree.Call(context.Background(), q)
}

func (n *alertNetwork) mustCallChecks(place, function string, arguments ...string) {
	n.Helper()
	_, err := n.callChecks(place, function, arguments...)
	n.must(err)
}

// checkCells returns some columns of the rows of one check, a line for each.
func (n *alertNetwork) checkCells(place, check string, columns ...string) string {
	n.Helper()
	answer, err := n.callChecks(place, "list")
	n.must(err)
	table := answer.GetResults()[0].GetValue().GetStructValue().AsMap()
	var lines []string
	for _, row := range table["rows"].([]any) {
		cell := map[any]any{}
		for i, column := range table["columns"].([]any) {
			cell[column.(map[string]any)["name"]] = row.([]any)[i]
		}
		var cells []string
		for _, name := range columns {
			cells = append(cells, strings.ReplaceAll(fmt.Sprint(cell[name]), "<nil>", "-"))
		}
		if cell["check"] == check {
			lines = append(lines, strings.Join(cells, " "))
		}
	}
	return strings.Join(lines, "\n")
}

// expectChecks compares the rows of one check with "LABEL STATE WARNING CRITICAL SOURCE".
func (n *alertNetwork) expectChecks(place, check string, want ...string) {
	n.Helper()
	if got := n.checkCells(place, check, "label", "state", "warning", "critical", "source"); got != strings.Join(want, "\n") {
		n.Fatalf("%s lists for %q\n%s\nwant\n%s", place, check, got, strings.Join(want, "\n"))
	}
}

func (n *alertNetwork) expectTimeline(id, want string) {
	n.Helper()
	if got := n.timeline("berlin", id); got != want {
		n.Fatalf("the timeline is\n%s\nwant\n%s", got, want)
	}
}

func (n *alertNetwork) expectSeverity(a *apiv1.Alert, want string) {
	n.Helper()
	if a.GetSeverity() != want {
		n.Fatalf("%q is %s, want %s", a.GetMessage(), a.GetSeverity(), want)
	}
}
