package topologies

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"banyan/proto/apiv1"
	"banyan/proto/apiv1/apiv1connect"
)

// siteTiers has two sites below a region, one below HQ, and a node without a link.
const siteTiers = `
network: sites
nodes:
  hq: {}
  north: {}
  berlin:
    devices:
      /devices/meter: {kind: simulator, poll_interval: 1m, points: 1}
  kiel: {}
  laboe:
    devices:
      /devices/meter: {kind: simulator, poll_interval: 1m, points: 1}
  spare: {}
links:
  - {provider: north, consumer: hq, dials: provider, export: {paths: ["/**"], right: configure, secrets: true}, mount: /north}
  - {provider: berlin, consumer: north, dials: provider, export: {paths: ["/**"], right: configure}, mount: /sites/berlin}
  - {provider: kiel, consumer: north, dials: provider, export: {paths: ["/**"], right: configure, secrets: true}, mount: /sites/kiel}
  - {provider: laboe, consumer: hq, dials: provider, export: {paths: ["/**"], right: configure}, mount: /sites/laboe}
users:
  hq:
    kiel: [{pattern: "/north/sites/kiel/**", right: configure}]
    pier: [{pattern: "/sites/laboe/**", right: administer}]
    partial: [{pattern: "/north/sites/berlin/devices/meter/*", right: none}, {pattern: "/**", right: configure}]
`

const (
	berlinMeter = "/north/sites/berlin/devices/meter"
	kielMeter   = "/north/sites/kiel/devices/meter"
	laboeMeter  = "/sites/laboe/devices/meter"
)

func inSiteNetwork(t *testing.T, f func(n *alertNetwork)) {
	t.Parallel()
	inNetworkOf(t, siteTiers, func(n *alertNetwork) {
		// One meter has its tag itself, and the other from its site.
		n.tag("berlin", "/devices/meter", "acme")
		n.tag("laboe", "/system", "harbour")
		f(n)
	})
}

func (n *alertNetwork) tag(place, path, customer string) {
	n.Helper()
	change := &apiv1.Edit_Change{Change: &apiv1.ChangeEdit{Tags: map[string]string{"customer": customer}}}
	_, err := n.at(place).Tree.Apply(n.Context(), &apiv1.ApplyRequest{Edits: []*apiv1.Edit{{Path: path, Operation: change}}})
	n.must(err)
}

func (n *alertNetwork) sites(place string) apiv1connect.SiteServiceClient {
	return apiv1connect.NewSiteServiceClient(n.at(place).http, n.at(place).url)
}

// meterReads sets a meter's readings, one every two minutes.
func (n *alertNetwork) meterReads(place, meter string, readings ...string) {
	n.Helper()
	for _, reading := range readings {
		n.set(place, meter+":setpoint", reading)
		time.Sleep(2 * time.Minute)
	}
}

// chart returns the good readings of a meter today, and the reasons of its gaps. It reads two at a time.
func (n *alertNetwork) chart(place, meter string) string {
	n.Helper()
	var all []string
	for q := (&apiv1.HistoryRequest{Address: meter + ":setpoint", From: "2026-01-02T00:00:00Z", Limit: 2}); q.GetFrom() != ""; {
		page, err := n.at(place).History.History(n.Context(), q)
		if err != nil {
			return err.Error()
		}
		for _, s := range page.GetSamples() {
			text := fmt.Sprint(s.GetValue().AsInterface())
			if s.GetQuality() == "gap" {
				text = s.GetReason()
			} else if s.GetQuality() != "good" || text == "0" {
				continue
			}
			if len(all) == 0 || all[len(all)-1] != text {
				all = append(all, text)
			}
		}
		q.From = page.GetNext()
	}
	return strings.Join(all, " ")
}

// instant returns the series of a query as "PATH NODE CUSTOMER VALUE", and the reasons of its gaps.
func (n *alertNetwork) instant(place, query string) string {
	n.Helper()
	result, err := n.at(place).Queries.Query(n.Context(), &apiv1.QueryRequest{Query: query})
	n.must(err)
	var all []string
	for _, s := range result.GetSeries() {
		l := s.GetLabels()
		all = append(all, strings.Join(strings.Fields(fmt.Sprint(l["path"], " ", l["node"], " ", l["customer"], " ", s.GetValues()[0])), " "))
	}
	for _, g := range result.GetGaps() {
		if g.GetReason() != "bad" {
			all = append(all, "lacks "+g.GetReason())
		}
	}
	return strings.Join(all, "; ")
}

// report returns a report as CSV.
func (n *alertNetwork) report(place, query string) string {
	n.Helper()
	c := n.at(place)
	request, err := http.NewRequestWithContext(n.Context(), http.MethodGet, c.url+"/api/v1/report?format=csv&timezone=UTC&"+query, nil)
	n.must(err)
	response, err := c.http.Do(request)
	n.must(err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	n.must(err)
	return string(text)
}

func (n *alertNetwork) contains(what, got string, parts ...string) {
	n.Helper()
	for _, part := range parts {
		if !strings.Contains(got, part) {
			n.Errorf("%s lacks %q:\n%s", what, part, got)
		}
	}
}

func (n *alertNetwork) exists(place, path string) bool {
	_, err := n.at(place).Tree.Describe(n.Context(), &apiv1.DescribeRequest{Path: path})
	return err == nil
}

// linkSpare mounts the spare node.
func (n *alertNetwork) linkSpare(consumer, name, mount string) {
	n.Helper()
	invited, err := n.at(consumer).Tree.Call(n.Context(), &apiv1.CallRequest{
		Path: "/links", Function: "invite", Texts: map[string]string{"name": name, "role": "consumer", "mount": mount, "addresses": linksAddress(consumer)},
	})
	n.must(err)
	_, err = n.at("spare").Tree.Call(n.Context(), &apiv1.CallRequest{
		Path: "/links", Function: "join", Texts: map[string]string{"token": invited.GetResults()[0].GetValue().GetStringValue(), "right": "configure"},
	})
	n.must(err)
	time.Sleep(10 * time.Second)
}
