package timeline

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"banyan/internal/testing/seedtest"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/lifecycle"
)

func begin(t *testing.T, alerts ...*Alert) *Incident {
	in, err := Begin(Entry{Value: "Flood"}, model.SeverityWarning, alerts, 100)
	if err != nil {
		t.Fatal(err)
	}
	return in
}

func active(id string, severity model.Severity) *Alert {
	return &Alert{ID: id, Severity: severity, Active: true}
}

// written returns an entry of someone at a node, who sees this incident.
func written(in *Incident, node string, at model.Time, kind Kind, value string) Entry {
	e := Entry{ID: CallerID(node, int64(at), kind, value), Kind: kind, Value: value, By: node, Via: []string{node}, Written: at, Seen: in.Updated}
	if node != "site" {
		e.Via = append(e.Via, "site")
	}
	if kind == KindAlert {
		e.Alert = active(value, model.SeverityWarning)
	}
	e.Round = in.RoundOf(&e)
	return e
}

func arrives(t *testing.T, in *Incident, at model.Time, e Entry) *Entry {
	t.Helper()
	if err := in.Add(e, at); err != nil {
		t.Fatal(err)
	}
	return in.Entry(e.ID)
}

func TestChangesOnBothSidesOfACut(t *testing.T) {
	// The site writes at 300, and hq's entry arrives at 900.
	for _, c := range []struct {
		site, hq string
		hqAt     model.Time
		want     string
	}{
		{"state resolved", "state acknowledged", 400, "resolved, , it was already resolved"},
		{"state acknowledged", "state resolved", 200, "resolved, site, "},
		{"state acknowledged", "state acknowledged", 400, "acknowledged, site, "},
		{"state resolved;state open", "state resolved", 400, "open, , it was reopened meanwhile"},
		{"alert a", "state resolved", 400, "open, , an alert came or got worse meanwhile, and is still active"},
		{"alert a", "state acknowledged", 400, "acknowledged, hq, "},
		{"state resolved", "alert a", 200, "open, , "},
		{"alert a", "alert a", 400, "open, , the incident already had this alert"},
		{"owner bob", "owner ann", 400, "open, ann, "},
		{"owner bob", "owner ann", 200, "open, bob, it was changed again after this was written"},
		{"state acknowledged", "owner ann", 200, "acknowledged, ann, "},
		{"state resolved", "escalated ", 400, "resolved, , it was already resolved"},
	} {
		in := begin(t)
		kind, value, _ := strings.Cut(c.hq, " ")
		late := written(in, "hq", c.hqAt, Kind(kind), value)
		for change := range strings.SplitSeq(c.site, ";") {
			kind, value, _ := strings.Cut(change, " ")
			arrives(t, in, 300, written(in, "site", 300, Kind(kind), value))
		}

		overruled := arrives(t, in, 900, late).Overruled
		if got := in.State + ", " + in.Owner + ", " + overruled; got != c.want {
			t.Errorf("%s against %s gives %q, want %q", c.site, c.hq, got, c.want)
		}
	}
}

func TestOrderOfDeliveryDoesNotMatter(t *testing.T) {
	random := seedtest.Rand(t)
	for range 500 {
		var queued []Entry
		start := begin(t)
		views := map[string]*Incident{"hq": start.Clone(), "north": start.Clone()}
		for at := model.Time(200); at < 212; at++ {
			node, kind, value := []string{"hq", "north"}[random.IntN(2)], KindState, states[random.IntN(4)]
			if at == 205 || random.IntN(3) == 0 {
				kind, value = KindOwner, fmt.Sprint("user", int64(at))
			}
			e := written(views[node], node, at, kind, value)
			e.Seen = start.Updated
			arrives(t, views[node], at, e)
			queued = append(queued, e)
		}

		deliver := func(entries []Entry) string {
			in := start.Clone()
			for _, e := range entries {
				arrives(t, in, 1000, e)
			}
			text := fmt.Sprintln(in.State, in.Round, in.Owner, int64(in.ResolvedAt))
			for _, e := range slices.SortedFunc(slices.Values(in.Entries), Compare) {
				text += e.By + " " + e.Value + "\n"
			}
			return text
		}
		want, twice := deliver(queued), slices.Concat(queued, queued)
		random.Shuffle(len(twice), func(i, j int) { twice[i], twice[j] = twice[j], twice[i] })
		if got := deliver(twice); got != want {
			t.Fatalf("shuffled and repeated:\n%s\nin order:\n%s", got, want)
		}
	}
}

func TestWrongClocksKeepCauseBeforeEffect(t *testing.T) {
	in := begin(t)
	ahead := arrives(t, in, 200, written(in, "hq", 9000, KindOwner, "ann"))
	behind := arrives(t, in, 300, written(in, "north", 1, KindOwner, "bob"))
	setBack := arrives(t, in, 50, written(in, "site", 50, KindOwner, "cy"))
	if !slices.IsSortedFunc([]*Entry{ahead, behind, setBack}, Compare) || in.Owner != "cy" || behind.Overruled != "" {
		t.Errorf("%s owns it after %+v, %+v and %+v", in.Owner, ahead, behind, setBack)
	}
}

func TestOvertakenAcknowledgementCountsForItsTime(t *testing.T) {
	in := begin(t)
	early := written(in, "hq", 200, KindState, Acknowledged)
	arrives(t, in, 500, written(in, "site", 500, KindState, Resolved))
	arrives(t, in, 900, early)
	if in.AcknowledgedAt != 200 || in.ResolvedAt != 500 {
		t.Errorf("%+v", in.Record)
	}
}

func TestOnlyWhoWasCalledAnswersAnEscalation(t *testing.T) {
	in := begin(t)
	unaware := written(in, "hq", 400, KindState, Acknowledged)
	arrives(t, in, 200, written(in, "site", 200, KindEscalated, ""))
	arrives(t, in, 300, written(in, "site", 300, KindState, Mitigated))
	arrives(t, in, 500, unaware)
	if in.Escalation.Tier != 1 {
		t.Fatal("the call is answered by the site, or by someone who did not know of it")
	}
	arrives(t, in, 600, written(in, "hq", 600, KindState, Acknowledged))
	if in.Escalation.Tier != 0 || in.State != Mitigated {
		t.Errorf("%+v", in.Record)
	}
}

func TestAlertsMoveTheIncident(t *testing.T) {
	in := begin(t, active("a", model.SeverityError))
	for i, step := range []struct {
		entry Entry
		want  string
	}{
		{Entry{Kind: KindAlert, Alert: active("b", model.SeverityError)}, "open warning"},
		{Entry{Kind: KindAlertChange, Of: "a", Value: lifecycle.Acknowledged, By: "ann"}, "open warning"},
		{Entry{Kind: KindAlertChange, Of: "b", Value: lifecycle.Acknowledged, By: "ann"}, "acknowledged warning"},
		{Entry{Kind: KindState, Value: Resolved}, "resolved warning"},
		{Entry{Kind: KindAlertChange, Of: "b", Value: lifecycle.Worsened, Alert: active("b", model.SeverityCritical)}, "open critical"},
	} {
		step.entry.ID = NodeID(i)
		if err := in.Write(step.entry, 200); err != nil || in.State+" "+in.Severity.String() != step.want {
			t.Fatalf("step %d: %s %s, %v", i, in.State, in.Severity, err)
		}
	}
}

func TestFirstDeskKeepsTheTicket(t *testing.T) {
	in := begin(t)
	claim := func(holder string) error {
		return in.Write(Entry{ID: CallerID(holder), Kind: KindTicket, Ticket: &Ticket{Holder: holder}}, 200)
	}
	if first, second := claim("site"), claim("hq"); first != nil || model.KindOf(second) != model.KindConflict {
		t.Fatal(first, second)
	}
	arrives(t, in, 300, written(in, "hq", 300, KindReleased, ""))
	if err := claim("hq"); err != nil || in.Ticket.Holder != "hq" {
		t.Error(err, in.Ticket)
	}
}

func TestFullTimelineCanStillBeResolved(t *testing.T) {
	in := begin(t)
	var err error
	for i := 0; err == nil; i++ {
		err = in.Write(Entry{ID: NodeID(i), Kind: KindNote}, 200)
	}
	arrives(t, in, 300, written(in, "site", 300, KindState, Resolved))
	if model.KindOf(err) != model.KindExhausted || len(in.Entries) != MaxEntries+1 || in.State != Resolved {
		t.Error(err, len(in.Entries), in.State)
	}
}

func TestBadEntriesAreRefused(t *testing.T) {
	for want, e := range map[string]Entry{
		"note is empty":   {Kind: KindNote, Text: " \n"},
		"limit is 8000":   {Kind: KindNote, Text: strings.Repeat("x", MaxTextBytes+1)},
		"line break":      {Kind: KindTitle, Value: "a\nb"},
		"no state":        {Kind: KindState, Value: "closed"},
		"cannot be added": {Kind: KindOutcome},
		"does not fit":    {Kind: KindAlert},
		"neither http":    {Kind: KindTicket, Ticket: &Ticket{Holder: "a", URL: "javascript:alert(1)"}},
	} {
		e.ID = CallerID()
		if err := e.Validate(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}
