package topologies

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/proto/apiv1/apiv1connect"
	"banyan/server"
)

// maxShownAlerts is how many open alerts the overview lists; the rest are counted.
const maxShownAlerts = 6

// headlineVariables are the variables that the overview shows of a device, in this order.
var headlineVariables = []string{
	"cpu_percent", "memory_used_percent", "flow", "bearing_temperature", "supply_temperature", "power", "voltage", "open", "received",
	"battery_charge", "pages", "subscribed", "polled",
}

// overview is the demo city as one node sees it: its links, open alerts and moving values.
type overview struct {
	client *Client
	screen *screen
}

// lines renders the overview. Without details each site takes one line.
func (o overview) lines(ctx context.Context, details bool) ([]string, error) {
	status, err := callAPI(ctx, o.client, apiv1connect.NewStatusServiceClient(o.client.http, o.client.url).Status, &apiv1.StatusRequest{})
	if err != nil {
		return nil, err
	}
	lines, err := o.alerts(ctx)
	if err != nil {
		return nil, err
	}
	lines = append(lines, "", o.screen.paint(bold, "Sites"))
	for _, site := range status.GetSites() {
		more, err := o.site(ctx, site, details)
		if err != nil {
			return nil, err
		}
		lines = append(lines, more...)
	}
	return lines, nil
}

func (o overview) alerts(ctx context.Context) ([]string, error) {
	list, err := callAPI(ctx, o.client, apiv1connect.NewAlertServiceClient(o.client.http, o.client.url).ListAlerts, &apiv1.ListAlertsRequest{})
	if err != nil {
		return nil, err
	}
	active := slices.DeleteFunc(list.GetAlerts(), func(a *apiv1.Alert) bool { return !a.GetActive() })
	lines := []string{o.screen.paint(bold, "Active alerts")}
	for _, a := range active[:min(len(active), maxShownAlerts)] {
		colour, note := red, ""
		if a.GetSeverity() == model.SeverityWarning.String() {
			colour = yellow
		}
		if a.GetAcknowledged() {
			note = "  acknowledged by " + a.GetAcknowledgedBy()
		}
		if a.GetUnknown() {
			note += "  state unknown"
		}
		lines = append(lines, fmt.Sprintf("  %s %s %4s  %s%s", o.screen.paint(colour, pad(a.GetSeverity(), 8)), pad(a.GetNode(), 12),
			ageOf(a.GetSince()), strings.Map(printable, a.GetMessage()), o.screen.paint(dim, strings.Map(printable, note))))
	}
	if more := len(active) - maxShownAlerts; more > 0 {
		lines = append(lines, fmt.Sprintf("  and %d more", more))
	} else if len(active) == 0 {
		lines = append(lines, o.screen.paint(dim, "  none"))
	}
	return lines, nil
}

func (o overview) site(ctx context.Context, site *apiv1.SiteStatus, details bool) ([]string, error) {
	root, err := model.ParsePath(site.GetPath())
	if err != nil {
		return nil, err
	}
	below := func(name string) model.Path {
		path, _ := root.Child(name) // the names are valid
		return path
	}
	system, _, err := o.client.lookup(ctx, below("system"))
	if err != nil {
		return nil, err
	}
	indent := strings.Repeat("  ", 1+len(site.GetVia()))
	link := o.screen.paint(green, "link up")
	switch {
	case len(site.GetVia()) == 0:
		link = "this node"
	case site.GetStale() != "":
		link = o.screen.paint(red, "unreachable for "+ageOf(site.GetStale()))
	}
	lines := []string{pad(indent+cmp.Or(strings.Map(printable, system.GetLabel()), site.GetName()), 34) + link}
	devices, err := o.devices(ctx, below("devices"))
	if err != nil {
		return nil, err
	}
	for _, device := range devices {
		values := o.values(device)
		switch {
		case values == "":
		case details:
			lines = append(lines, pad(indent+"  "+strings.Map(printable, cmp.Or(device.GetLabel(), device.GetPath())), 34)+values)
		case device.GetKind() == "host":
			lines[0] += "  " + values
		}
	}
	return lines, nil
}

// devices describes the direct children of a folder. A folder that is gone has none.
func (o overview) devices(ctx context.Context, folder model.Path) ([]*apiv1.ContextInfo, error) {
	list, err := callAPI(ctx, o.client, o.client.Tree.List, &apiv1.ListRequest{Path: folder.String()})
	if err != nil && model.KindOf(err) != model.KindNotFound {
		return nil, err
	}
	var all []*apiv1.ContextInfo
	for _, entry := range list.GetEntries() {
		path, err := model.ParsePath(entry.GetPath())
		if err != nil {
			return nil, err
		}
		info, there, err := o.client.lookup(ctx, path)
		if err != nil {
			return nil, err
		}
		if there {
			all = append(all, info)
		}
	}
	return all, nil
}

// values shows the first two headline variables of a device, and their quality unless it is good.
func (o overview) values(device *apiv1.ContextInfo) string {
	var shown []string
	problem := ""
	for _, name := range headlineVariables {
		i := slices.IndexFunc(device.GetVariables(), func(v *apiv1.VariableInfo) bool { return v.GetReading().GetName() == name })
		if i < 0 || len(shown) == 2 {
			continue
		}
		r := device.GetVariables()[i].GetReading()
		if r.GetReason() == model.ReasonUnsupported.String() {
			continue
		}
		text := valueOf(r).String()
		if v := valueOf(r); v.Type() == model.TypeFloat64 {
			text = strconv.FormatFloat(v.Float64(), 'f', 1, 64)
		} else if v.IsNone() {
			text = "-"
		}
		name, _, _ = strings.Cut(name, "_")
		shown = append(shown, pad(strings.Map(printable, name+" "+text+" "+r.GetUnit()), 17))
		if r.GetQuality() != model.Good.String() {
			problem = cmp.Or(r.GetReason(), r.GetQuality())
		}
	}
	if problem != "" {
		return o.screen.paint(dim, strings.Join(shown, " ")) + " " + o.screen.paint(yellow, problem)
	}
	return strings.Join(shown, " ")
}

func ageOf(since string) string {
	at, err := model.ParseTime(since)
	if err != nil {
		return ""
	}
	return shortDuration(max(time.Since(at.Std()), 0))
}

// draw shows the overview below head, with as much detail as the terminal has room for.
func (o overview) draw(ctx context.Context, head string) error {
	width, height := o.screen.size()
	heads := append(strings.Split(head, "\n"), "")
	lines, err := o.lines(ctx, true)
	if err == nil && o.screen.terminal && len(heads)+len(lines) > height {
		lines, err = o.lines(ctx, false)
	}
	if err != nil {
		return err
	}
	lines = append(heads, lines...)
	if o.screen.terminal {
		lines = lines[:min(len(lines), height)]
	}
	return o.screen.frame(lines, width)
}

// consoleLink returns an address of a node's console that signs in once as the administrator; empty
// for a node without a plain-HTTP listener.
func (n *Network) consoleLink(ctx context.Context, node string) (string, error) {
	s, err := readState(n.cfg.Dir)
	if err != nil || s.Nodes[node] == nil || s.Nodes[node].HTTP == "" {
		return "", err
	}
	password, err := os.ReadFile(n.passwordFile(node, server.AdminName))
	if err != nil {
		return "", err
	}
	client, err := n.anonymousClient(node, s.Nodes[node])
	if err != nil {
		return "", err
	}
	defer client.Close()
	// The ticket hands this session to the browser, so it is not the one that the demo itself uses.
	if _, err := client.login(ctx, server.AdminName, strings.TrimSpace(string(password))); err != nil {
		return "", err
	}
	ticket, err := client.ticket(ctx)
	return "http://" + s.Nodes[node].HTTP + "/#ticket=" + ticket, err
}

func (c *Client) ticket(ctx context.Context) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, c.url+"/console/tickets", nil)
	if err != nil {
		return "", err
	}
	response, err := c.http.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusCreated {
		return "", model.Errorf(model.KindUnavailable, "%s gave no sign-in ticket: %s", c.name, response.Status)
	}
	var answer struct {
		Ticket string `json:"ticket"`
	}
	err = json.NewDecoder(response.Body).Decode(&answer)
	return answer.Ticket, err
}
