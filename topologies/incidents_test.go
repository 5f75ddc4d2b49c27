package topologies

import (
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/seedtest"
	"banyan/proto/apiv1"
)

func TestIncidentIsOneStoryAfterACut(t *testing.T) {
	needs.Time(t)
	inIncidentNetwork(t, func(n *alertNetwork) {
		pump, vault := n.flood("berlin", "pump"), n.flood("berlin", "vault")
		id := n.openIncident("berlin", &apiv1.OpenIncidentRequest{Title: "Flood", Alerts: []string{pump}})
		n.Cut("berlin", "north")
		time.Sleep(time.Minute)

		n.workOn("hq", id, "note; first", "add "+vault, "assign ann", "acknowledge")
		n.workOn("berlin", id, "note; second", "assign bob", "mitigate")
		n.restart("hq")
		time.Sleep(10 * time.Second)
		n.workOn("hq", id, "note; third")
		n.refusedOn("hq", id, "run set /north/berlin/devices/pump:setpoint 7", "unavailable")
		in := n.incidentAt("hq", id).GetIncident()
		if got := fmt.Sprintln(in.GetUnknown(), in.GetState(), in.GetPendingState(), in.GetPending()); got != "true open acknowledged 5\n" {
			n.Error(got)
		}

		n.Heal("berlin", "north")
		time.Sleep(2 * time.Minute)
		story := n.storyAt("berlin", id)
		n.contains("the story", story, "mitigated bob", "assigned it to ann it was changed again", "incident it was already mitigated", "vault is wet")
		if first, second, third := strings.Index(story, "first"), strings.Index(story, "second"), strings.Index(story, "third"); first < 0 || second < first || third < second {
			n.Errorf("the notes are out of order:\n%s", story)
		}
		n.contains("the alert", n.timeline("berlin", pump), "admin@hq hq>north>berlin together with its incident")
		n.contains("north", n.storyAt("north", id), story)
		n.contains("hq", story, n.storyAt("hq", id))
	})
}

func TestIncidentsConverge(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	seeds, base := uint64(3), seedtest.Seed(t)
	if os.Getenv("TRIALS") == "full" {
		seeds = 50
	}
	for seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inIncidentNetwork(t, func(n *alertNetwork) { convergeIncident(n, rand.New(rand.NewPCG(base, seed))) })
		})
	}
}

func convergeIncident(n *alertNetwork, random *rand.Rand) {
	tiers := []string{"berlin", "north", "hq"}
	for _, tier := range tiers {
		n.create(tier, "/incident-policies/all", "incident-policy", "group_by=site", "within=24h", "definitions=/**/alerts/wet", "title=Flood")
	}
	n.flood("berlin", "pump")
	n.flood("berlin", "vault")
	id := n.lists("hq", "berlin open 2: Flood")[0]

	var confirmed []string
	alerts := map[string]bool{n.flood("berlin", "vault"): true}
	for i := range 60 {
		link, tier := random.IntN(2), tiers[random.IntN(3)]
		switch step := random.IntN(16); {
		case step < 2:
			n.Cut(tiers[link], tiers[link+1])
		case step < 5:
			n.Heal(tiers[link], tiers[link+1])
		case step < 6:
			n.restart(tier)
		case step < 7:
			n.drain("berlin", "vault")
		case step < 8:
			alerts[n.flood("berlin", "vault")] = true
		default:
			action := []string{"note", "note", "acknowledge", "mitigate", "resolve", "reopen", "assign " + tier, "severity error"}[random.IntN(8)]
			text := fmt.Sprintf("<%d>", i)
			if err := n.tryOn(tier, id, action+"; "+text); err == nil {
				confirmed = append(confirmed, text)
			} else {
				n.contains(action, err.Error(), "already open")
			}
		}
		time.Sleep(time.Duration(random.IntN(6000)) * time.Millisecond)
	}
	n.Heal("berlin", "north")
	n.Heal("north", "hq")
	time.Sleep(3 * time.Minute)

	story, last := n.storyAt("berlin", id), 0
	for _, text := range confirmed { // the clocks agree, so the order is that of writing
		if strings.Count(story, text) != 1 || strings.Index(story, text) < last {
			n.Fatalf("%s is lost, repeated or out of order:\n%s", text, story)
		}
		last = strings.Index(story, text)
	}
	for _, tier := range tiers {
		n.lists(tier, fmt.Sprintf("berlin %s %d: Flood", strings.Fields(story)[0], 1+len(alerts)))
		if got := n.storyAt(tier, id); got != story {
			n.Errorf("%s has\n%s\nand the site has\n%s", tier, got, story)
		}
	}
}

func TestRefusedNoteStaysWithItsWriter(t *testing.T) {
	needs.Time(t)
	inIncidentNetwork(t, func(n *alertNetwork) {
		id := n.openIncident("berlin", &apiv1.OpenIncidentRequest{Title: "Flood"})
		n.Cut("berlin", "north")
		time.Sleep(time.Minute)
		n.workOn("hq", id, "note; the key is with the porter")
		n.set("berlin", "/exports/north:right", "view")
		n.Heal("berlin", "north")
		time.Sleep(2 * time.Minute)

		n.restart("hq")
		time.Sleep(10 * time.Second)
		n.refusedOn("hq", id, "note; refused at once", "denied")
		n.contains("hq", n.storyAt("hq", id), "the key is with the porter denied by berlin")
		n.omits("hq", n.storyAt("hq", id), "at once")
		n.omits("berlin", n.storyAt("berlin", id), "porter")
	})
}

func TestPoliciesOpenOneIncidentAndResolveIt(t *testing.T) {
	needs.Time(t)
	inIncidentNetwork(t, func(n *alertNetwork) {
		n.create("berlin", "/incident-policies/all", "incident-policy", "group_by=site", "resolve_after=1m", "within=2m")
		n.create("hq", "/incident-policies/all", "incident-policy", "title={site}")
		n.create("hq", "/channels/off", "webhook", "url=http://example.com", "enabled=false")
		n.create("hq", "/routes/all", "route", "channel=/channels/off", "definitions=/**/alerts/wet")
		n.flood("berlin", "pump")
		n.flood("berlin", "vault")
		n.flood("kiel", "pump")
		time.Sleep(15 * time.Second)
		id := n.lists("hq", "hq open 1: kiel", "berlin open 2: berlin pump is wet")[1]
		n.contains("hq", n.storyAt("hq", id), "raised notification to /channels/off")
		n.omits("berlin", n.storyAt("berlin", id), "/channels/off")

		n.workOn("hq", id, "acknowledge")
		n.expect(0, "berlin", "berlin vault is wet [admin@hq]", "berlin pump is wet [admin@hq]")
		n.drain("berlin", "pump")
		n.drain("berlin", "vault")
		n.restart("berlin")
		time.Sleep(70 * time.Second)
		n.lists("berlin", "berlin resolved 2: berlin pump is wet")

		n.flood("berlin", "vault")
		n.lists("berlin", "berlin open 3: berlin pump is wet")
		n.workOn("berlin", id, "resolve")
		time.Sleep(3 * time.Minute)
		n.flood("berlin", "pump")
		n.lists("berlin", "berlin open 1: berlin pump is wet", "berlin resolved 3: berlin pump is wet")
	})
}

func TestEscalationPagesTheTierAbove(t *testing.T) {
	needs.Time(t)
	inIncidentNetwork(t, func(n *alertNetwork) {
		const own, called = "incident: Gas [admin@berlin]", "incident escalated from berlin: Gas"
		id := n.openIncident("berlin", &apiv1.OpenIncidentRequest{Title: "Gas"})
		_, err := n.act("berlin", &apiv1.ActOnAlertRequest{Id: n.expect(0, "berlin", "incident: Gas")[0].GetId(), Action: "acknowledge"})
		n.must(err)
		time.Sleep(time.Second)
		n.lists("hq", "berlin acknowledged 0: Gas")

		n.workOn("berlin", id, "escalate", "acknowledge")
		n.restart("north")
		n.expect(8*time.Second, "north", called, own)
		n.workOn("north", id, "acknowledge")
		n.expect(time.Second, "north", called+" [admin@north]", own)
		n.workOn("berlin", id, "escalate")
		n.expect(time.Second, "north", called, own)

		n.refusedOn("hq", id, "escalate", "no tier above hq")
		n.workOn("hq", id, "resolve")
		n.expect(time.Second, "hq")
	})
}

func TestOldAcknowledgementSilencesNoNewIncident(t *testing.T) {
	needs.Time(t)
	inIncidentNetwork(t, func(n *alertNetwork) {
		const known = "berlin pump is wet [admin@hq]"
		pump := n.flood("berlin", "pump")
		_, err := n.act("hq", &apiv1.ActOnAlertRequest{Id: pump, Action: "acknowledge"})
		n.must(err)
		time.Sleep(time.Minute)

		id := n.openIncident("berlin", &apiv1.OpenIncidentRequest{Title: "Fire", Severity: "critical", Alerts: []string{pump}})
		n.expect(time.Second, "berlin", "incident: Fire", known)
		n.lists("hq", "berlin open 1: Fire")
		n.workOn("berlin", id, "resolve")
		n.expect(0, "berlin", known)
		n.workOn("berlin", id, "reopen")
		n.expect(0, "berlin", "incident: Fire", known)
		n.refusedOn("berlin", id, "assign /rotas/none", "is not a rota")
	})
}

func TestResolvedIncidentsExpire(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inNetworkOf(t, "network: one\nnodes: {hq: {}}", func(n *alertNetwork) {
		n.set("hq", "/incidents:retention", "1h")
		n.openIncident("hq", &apiv1.OpenIncidentRequest{Title: "Stays", Nonce: "a"})
		n.openIncident("hq", &apiv1.OpenIncidentRequest{Title: "Stays", Nonce: "a"})
		n.workOn("hq", n.openIncident("hq", &apiv1.OpenIncidentRequest{Title: "Goes"}), "resolve")
		time.Sleep(55 * time.Minute)
		n.restart("hq")
		n.lists("hq", "hq open 0: Stays", "hq resolved 0: Goes")
		time.Sleep(11 * time.Minute)
		n.lists("hq", "hq open 0: Stays")
	})
}
