package server

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/access"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/seedtest"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/federation/links"
	"banyan/store/eventlog"
)

// dripped is an appended event, with the test's own record of it.
type dripped struct {
	model.Event
	at        *linkedNode
	device    string
	id        string // node and position
	committed model.Time
	order     string // by which it is sorted
}

// plumbing is five nodes in three tiers, with two routes to one of them, and the events appended at
// each. Munich's second device is not exported.
type plumbing struct {
	*testing.T
	random                           *rand.Rand
	hq, north, south, berlin, munich *linkedNode
	all                              []*dripped
}

func layPipes(t *testing.T) *plumbing {
	t.Helper()
	p := &plumbing{T: t, random: seedtest.Rand(t)}
	p.hq, p.north, p.south, p.berlin, p.munich = makeNode(t, "hq"), makeNode(t, "north"), makeNode(t, "south"), makeNode(t, "berlin"), makeNode(t, "munich")
	for _, n := range p.nodes() {
		for _, device := range []string{"/devices/a", "/devices/b"} {
			n.must(router.Request{Op: controller.OpCreate, Path: model.MustPath(device), Kind: "simulator", Arguments: []model.Argument{{Name: "poll_interval", Value: model.Duration(time.Hour)}}})
		}
	}
	linkUp(p.munich, p.north, "munich", "/munich", "view")
	p.munich.must(router.Request{Op: controller.OpSet, Path: model.MustPath("/exports/north"), Name: links.SettingPaths, Value: model.String("/devices/a,/system/**")})
	linkUp(p.berlin, p.north, "berlin", "/berlin", "view")
	linkUp(p.berlin, p.south, "berlin", "/berlin", "view")
	linkUp(p.north, p.hq, "north", "/north", "view")
	linkUp(p.south, p.hq, "south", "/south", "view")
	p.hq.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/users/eve"), Kind: controller.KindUser, Arguments: []model.Argument{
		{Name: auth.SettingPassword, Value: model.String("correct horse")},
		{Name: auth.SettingRules, Value: auth.RulesValue([]access.Rule{rule("/**/berlin/devices/b", model.RightNone), rule("/north/**", model.RightView), rule("/devices/a", model.RightView)})},
	}})
	for _, path := range []string{"/north/devices/b", "/south/devices/b", "/north/berlin/devices/b", "/south/berlin/devices/b", "/north/munich/devices/a"} {
		p.hq.waits(path+":state", is("ok good"))
	}
	p.hq.until("what is not shown is gone", func() bool { return !p.hq.has("/north/munich/devices/b") && !p.north.has("/munich/devices/b") })
	return p
}

func (p *plumbing) nodes() []*linkedNode {
	return []*linkedNode{p.hq, p.north, p.south, p.berlin, p.munich}
}

// drip appends some events somewhere.
func (p *plumbing) drip(at *linkedNode) {
	p.Helper()
	device := []string{"/devices/a", "/devices/b"}[p.random.IntN(2)]
	c, _ := at.tree.Lookup(model.MustPath(device))
	var events []model.Event
	for range 1 + p.random.IntN(12) {
		events = append(events, model.Event{
			Name: []string{"drip", "drop"}[p.random.IntN(2)], Source: fmt.Sprintf("tap-%d", p.random.IntN(4)), Severity: model.SeverityDebug + model.Severity(p.random.IntN(6)),
			Message: fmt.Sprintf("Water, level %d", p.random.IntN(5)), Fields: []model.Argument{{Name: "liters", Value: model.Int64(p.random.Int64N(10))}},
		})
	}
	noted, err := at.logs.All[model.LogEvent].Add(p.Context(), c.ID, slices.Clone(events), nil)
	if err != nil {
		p.Fatal(err)
	}
	page, err := at.logs.All[model.LogEvent].Kept.Read(p.Context(), eventlog.Query{Wanted: func(e *model.KeptEvent) bool {
		return e.Origin == at.ID() && e.Position.Number >= noted.First.Number
	}})
	if err != nil || len(page.Events) < len(events) {
		p.Fatalf("%d of %d events, %v", len(page.Events), len(events), err)
	}
	for i := range events {
		kept := &page.Events[i]
		p.all = append(p.all, &dripped{
			events[i], at, device, at.ID().String() + " " + kept.Position.String(), kept.Committed, fmt.Sprintf("%020d %s %09d", kept.Committed, at.ID(), kept.Position.Number),
		})
	}
}

// paths are where hq has the device of an event.
func (p *plumbing) paths(d *dripped) []string {
	below := map[*linkedNode][]string{p.hq: {""}, p.north: {"/north"}, p.south: {"/south"}, p.berlin: {"/north/berlin", "/south/berlin"}, p.munich: {"/north/munich"}}[d.at]
	var paths []string
	for _, path := range below {
		if d.at != p.munich || d.device == "/devices/a" {
			paths = append(paths, path+d.device)
		}
	}
	return paths
}

// maySee is an independent implementation of the two test users' access rules for a path.
func maySee(who, path string) bool {
	return who == AdminName || path == "/devices/a" || strings.HasPrefix(path, "/north/") && path != "/north/berlin/devices/b"
}

// inquiry is a query with a reference implementation of its result.
type inquiry struct {
	*apiv1.SearchRequest
	who  string
	fits func(d *dripped, path string) bool
}

// inquire generates a random query that matches only this test's events.
func (p *plumbing) inquire() inquiry {
	q := inquiry{SearchRequest: &apiv1.SearchRequest{Filter: &apiv1.EventFilter{}, Newest: p.random.IntN(3) > 0, Limit: uint32(1 + p.random.IntN(60))}, who: AdminName}
	if p.random.IntN(2) == 0 {
		q.who = "eve"
	}
	var all []func(d *dripped, path string) bool
	add := func(fits func(d *dripped, path string) bool) { all = append(all, fits) }
	switch f := q.Filter; p.random.IntN(3) {
	case 0:
		f.Name = []string{"drip", "drop"}[p.random.IntN(2)]
		add(func(d *dripped, _ string) bool { return d.Name == f.GetName() })
	case 1:
		f.Source = fmt.Sprintf("tap-%d", p.random.IntN(4))
		add(func(d *dripped, _ string) bool { return d.Source == f.GetSource() })
	default:
		level := p.random.IntN(5)
		f.Text = fmt.Sprintf("%d wat*", level)
		add(func(d *dripped, _ string) bool { return strings.HasSuffix(d.Message, fmt.Sprint(level)) })
	}
	if p.random.IntN(2) == 0 {
		least := model.SeverityDebug + model.Severity(p.random.IntN(6))
		q.Filter.Severity = least.String()
		add(func(d *dripped, _ string) bool { return d.Severity >= least })
	}
	switch p.random.IntN(5) {
	case 0:
		q.Filter.Where = "fields.liters < 3 || severity == critical"
		add(func(d *dripped, _ string) bool {
			return d.Fields[0].Value.Int64() < 3 || d.Severity == model.SeverityCritical
		})
	case 1:
		below := []string{"/north", "/south", "/north/munich", "/south/berlin/devices/a"}[p.random.IntN(4)]
		q.Filter.Where = fmt.Sprintf(`path.below(%q) || path.below("/devices")`, below)
		add(func(_ *dripped, path string) bool {
			return path == below || strings.HasPrefix(path, below+"/") || strings.HasPrefix(path, "/devices/")
		})
	case 2:
		q.Filter.Path = []string{"/north", "/north/berlin", "/north/munich/devices", "/north/berlin/devices/a"}[p.random.IntN(4)]
		add(func(_ *dripped, path string) bool {
			return path == q.Filter.GetPath() || strings.HasPrefix(path, q.Filter.GetPath()+"/")
		})
	}
	if p.random.IntN(3) == 0 {
		from := p.all[p.random.IntN(len(p.all))].committed
		q.From = from.String()
		add(func(d *dripped, _ string) bool { return d.committed >= from })
	}
	if p.random.IntN(3) == 0 {
		until := p.all[p.random.IntN(len(p.all))].committed
		q.Until = until.String()
		add(func(d *dripped, _ string) bool { return d.committed < until })
	}
	q.fits = func(d *dripped, path string) bool {
		return maySee(q.who, path) && !slices.ContainsFunc(all, func(fits func(*dripped, string) bool) bool { return !fits(d, path) })
	}
	return q
}

// ask asks hq.
func (p *plumbing) ask(who string, q *apiv1.SearchRequest) *apiv1.SearchResponse {
	p.Helper()
	ctx := auth.WithCaller(p.Context(), auth.Caller{Principal: auth.Principal(who, "hq")})
	answer, err := p.hq.api.Search(ctx, q)
	if err != nil {
		p.Fatalf("%v: %v", q, err)
	}
	return answer
}

// found says whether an event belongs to the answer, with some nodes away.
func (p *plumbing) found(q inquiry, d *dripped, away []*linkedNode) bool {
	byNorth := d.at == p.berlin && !slices.ContainsFunc(p.paths(d), func(path string) bool { return strings.HasPrefix(path, "/south") && q.fits(d, path) })
	if d.Severity < model.SeverityWarning && (slices.Contains(away, d.at) || byNorth && slices.Contains(away, p.north)) {
		return false
	}
	return slices.ContainsFunc(p.paths(d), func(path string) bool { return q.fits(d, path) })
}

// compare pages through a query while new events arrive, and compares the result with the events that
// existed at its start. For offline nodes, only replicated events are expected.
func (p *plumbing) compare(q inquiry, away, dripping []*linkedNode) {
	p.Helper()
	var want []*dripped
	for _, d := range p.all {
		if p.found(q, d, away) {
			want = append(want, d)
		}
	}
	slices.SortFunc(want, func(a, b *dripped) int {
		order := strings.Compare(a.order, b.order)
		if q.Newest {
			return -order
		}
		return order
	})
	for page := range 4 {
		answer := p.ask(q.who, q.SearchRequest)
		for i, e := range answer.GetEvents() {
			if i >= len(want) || e.GetNode()+" "+e.GetPosition() != want[i].id || e.GetMessage() != want[i].Message || !slices.Contains(p.paths(want[i]), e.GetPath()) || !maySee(q.who, e.GetPath()) {
				p.Fatalf("%s asks %v, page %d: %v is missing, event %d of %d is %v, wanted are %+v", q.who, q.SearchRequest, page, answer.GetMissing(), i, len(answer.GetEvents()), e, want[i:min(i+1, len(want))])
			}
		}
		want = want[len(answer.GetEvents()):]
		if answer.GetCursor() == "" {
			if len(want) > 0 {
				p.Fatalf("%s asks %v: page %d is the last one, and %d are missing: %+v; unreachable: %v", q.who, q.SearchRequest, page, len(want), *want[0], answer.GetMissing())
			}
			return
		}
		if len(answer.GetEvents()) == 0 {
			p.Fatalf("%s asks %v: page %d is empty, and not the last one", q.who, q.SearchRequest, page)
		}
		if q.After = answer.GetCursor(); len(dripping) > 0 {
			p.drip(dripping[p.random.IntN(len(dripping))])
		}
	}
}

// copied waits until everything is copied that is to be.
func (p *plumbing) copied() {
	p.Helper()
	for _, n := range []*linkedNode{p.north, p.south, p.hq} {
		want := 0
		for _, d := range p.all {
			shown := d.at != p.munich || d.device == "/devices/a"
			if d.at == n || d.Severity >= model.SeverityWarning && shown && (n == p.hq || d.at == p.berlin || n == p.north && d.at == p.munich) {
				want++
			}
		}
		n.until(n.cfg.Name+" has copies of all", func() bool {
			page, err := n.logs.All[model.LogEvent].Kept.Read(p.Context(), eventlog.Query{Limit: want + 1, Wanted: func(e *model.KeptEvent) bool { return e.Name == "drip" || e.Name == "drop" }})
			return err == nil && len(page.Events) == want
		})
	}
}

// TestSearchIsAsByHand compares searches over three tiers with the appended events: with all nodes
// online, with a bottom node offline, and with a middle node offline. Nobody finds unexported events,
// and offline nodes are named to the users who may see them.
func TestSearchIsAsByHand(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	p, questions := layPipes(t), 25
	if os.Getenv("TRIALS") == "full" {
		questions = 3400
	}
	for round := range 20 {
		for _, n := range p.nodes() {
			p.drip(n)
			if round == 9 {
				n.compactEvents()
			}
		}
	}
	for range questions {
		p.compare(p.inquire(), nil, p.nodes())
	}
	p.copied()

	p.munich.stop()
	away := []*linkedNode{p.munich}
	p.missing(AdminName, away)
	p.missing("eve", away)
	for range questions {
		p.compare(p.inquire(), away, []*linkedNode{p.hq, p.north, p.south, p.berlin})
	}
	p.copied()

	p.north.stop() // berlin is there still, by the other way
	away = append(away, p.north)
	p.missing(AdminName, away)
	p.missing("eve", append(away, p.berlin)) // which eve knows by north alone
	for range questions {
		p.compare(p.inquire(), away, []*linkedNode{p.hq, p.south})
	}
}

// missing waits until hq names the nodes that are away, and checks until when it says that their events are known.
func (p *plumbing) missing(who string, away []*linkedNode) {
	p.Helper()
	want := map[string]model.Time{}
	for _, n := range away {
		for _, d := range p.all {
			if d.at == n && d.Severity >= model.SeverityWarning && slices.ContainsFunc(p.paths(d), func(path string) bool { return maySee(who, path) }) {
				want[n.cfg.Name] = max(want[n.cfg.Name], d.committed)
			}
		}
	}
	var got []*apiv1.MissingNode
	defer func() {
		if p.Failed() {
			p.Logf("%s hears that %v are missing", who, got)
		}
	}()
	p.hq.until("who is away is named", func() bool {
		got = p.ask(who, &apiv1.SearchRequest{Filter: &apiv1.EventFilter{Name: "drip"}, Timeout: "2s"}).GetMissing()
		return len(got) == len(want) && !slices.ContainsFunc(got, func(m *apiv1.MissingNode) bool { return m.GetReason() != "down" })
	})
	for _, m := range got {
		known, err := model.ParseTime(m.GetKnown())
		if err != nil || known < want[m.GetName()] || !strings.HasPrefix(m.GetPath(), "/north") {
			p.Errorf("%s hears of %v, whose newest event that is here is of %s", who, m, want[m.GetName()])
		}
	}
}

func (d *dripped) String() string {
	return fmt.Sprintf("%s of %s%s, %s, committed %s: %s", d.Name, d.at.cfg.Name, d.device, d.Severity, d.committed, d.id)
}
