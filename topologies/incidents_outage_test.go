package topologies

import (
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/desktest"
	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
	"banyan/topologies/internal/refsite"
)

func TestHeavyPowerCutIsOneIncident(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	for name, c := range map[string]struct {
		tiers []string
		want  int
	}{
		"at HQ":         {[]string{"hq"}, 1},
		"at both tiers": {[]string{"hq", "berlin"}, 2},
	} {
		t.Run(name, func(t *testing.T) {
			desk := desktest.New("servicenow")
			server := httptest.NewServer(desk)
			t.Cleanup(server.Close)
			inPowerCut(t, func(p *powerCut) {
				p.set("berlin", "/exports/hq:right", "operate")
				p.create("hq", "/desks/it", "desk", "preset=servicenow", "url="+server.URL, "token="+desktest.Token, "automatic=true")
				for _, tier := range c.tiers {
					p.create(tier, "/incident-policies/all", "incident-policy")
				}
				p.blackOutWithSmoke()

				page, err := incidentsOf(p.at("hq")).ListIncidents(p.Context(), &apiv1.ListIncidentsRequest{State: "all"})
				p.must(err)
				titles := ""
				for _, in := range page.GetIncidents() {
					titles += in.GetTitle() + "\n"
				}
				p.contains("the titles", titles, "smoke\n")
				p.omits("the titles", titles, "community")
				p.same("incidents besides the smoke in\n"+titles, strings.Count(titles, "\n")-1, c.want)
				desk.Do(func() { p.same("tickets besides the smoke", len(desk.Tickets)-1, c.want) })
			})
		})
	}
}

// blackOutWithSmoke is a power cut of 40 minutes, with an unrelated critical alert while the site comes back.
func (p *powerCut) blackOutWithSmoke() {
	time.Sleep(2 * time.Minute)
	p.must(p.site.Inject("ups-01", refsite.BatteryLow))
	time.Sleep(2 * time.Minute)
	p.cutSwitches()
	p.must(p.Kill("berlin"))

	time.Sleep(40 * time.Minute)
	p.must(p.site.Repair("ups-01", refsite.OnBattery))
	p.must(p.site.Repair("ups-01", refsite.BatteryLow))
	p.must(p.site.Inject("ups-01", refsite.Reboot))
	p.must(p.Restart("berlin"))
	time.Sleep(time.Minute)

	p.create("berlin", "/devices/detector", "simulator", "points=0")
	p.create("berlin", "/alerts/smoke", "alert", "watch=/devices/detector:setpoint", "when=true", "severity=critical", "message=smoke")
	p.bootSwitches()
	p.remove("berlin", "/alerts/smoke")
	time.Sleep(5 * time.Minute)
}
