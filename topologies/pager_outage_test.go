package topologies

import (
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/topologies/internal/refsite"
)

func TestHeavyPowerCutIsFewPages(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	for name, cut := range map[string]func(*powerCut){
		"the probe dies": (*powerCut).blackOutWithSmoke,
		"the probe outlasts it": func(p *powerCut) {
			p.cutSwitches()
			time.Sleep(6 * time.Minute)
			p.must(p.site.Repair("ups-01", refsite.OnBattery))
			time.Sleep(time.Minute)
			p.bootSwitches()
			time.Sleep(20 * time.Minute)
		},
	} {
		t.Run(name, func(t *testing.T) {
			pagers := map[string]*pagerService{"true": startPagerService(t), "false": startPagerService(t)}
			inPowerCut(t, func(p *powerCut) {
				for combine, pager := range pagers {
					p.create("hq", "/channels/"+combine, "webhook", "preset=pagerduty", "url="+pager.url+"/enqueue", "token=key")
					p.create("hq", "/routes/"+combine, "route", "channel=/channels/"+combine, "combine="+combine)
				}
				cut(p)

				combined, single := pagers["true"].list(), pagers["false"].list()
				p.Logf("%d incidents without combine, and with it:\n%s", strings.Count(single, "\n"), combined)
				smoke := strings.Count(single, "smoke")
				p.same("incidents about the smoke", strings.Count(combined, "smoke"), smoke)
				if strings.Count(combined, "\n")-smoke > 3 || strings.Count(single, "\n") < 14 {
					p.Errorf("by default there are\n%s", single)
				}
				p.contains("the open incidents", pagers["true"].open(), deadSwitch+" is down")
			})
		})
	}
}

func (p *pagerService) list() (text string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, in := range p.incidents {
		text += in.summary + ": " + in.status + "\n"
	}
	return text
}

func (p *pagerService) open() (text string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, in := range p.incidents {
		if in.status == "triggered" {
			text += in.summary + in.listed
		}
	}
	return text
}
