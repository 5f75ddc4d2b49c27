package rules

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"banyan/internal/condition"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/seedtest"
	"banyan/model"
)

// past is a log and a rule that reads it, in made-up time.
type past struct {
	t      *testing.T
	rule   Rule
	engine Engine
	now    model.Time
	came   []*condition.Subject
	told   []model.KeptEvent
	number int64        // of the last finding
	state  bytes.Buffer // saved
	saved  int          // after so many events
}

func newPast(t *testing.T, rule Rule) *past {
	p := &past{t: t, rule: rule}
	if err := p.engine.Set([]Rule{rule}); err != nil {
		t.Fatal(err)
	}
	p.save()
	return p
}

func (p *past) save() {
	p.state.Reset()
	if err := p.engine.Save(&p.state); err != nil {
		p.t.Fatal(err)
	}
	p.saved = len(p.came)
}

// restart goes on from what was saved last, as after a kill.
func (p *past) restart() {
	p.engine = Engine{}
	if err := p.engine.Set([]Rule{p.rule}); err != nil {
		p.t.Fatal(err)
	}
	if err := p.engine.Restore(p.state.Bytes(), map[model.ContextID]uint64{p.rule.ID: uint64(p.number)}); err != nil {
		p.t.Fatal(err)
	}
	for _, s := range p.came[p.saved:] {
		p.engine.Observe(s)
		p.keep(p.engine.Findings())
	}
}

func (p *past) Events(_ context.Context, from, until model.Time, each func(*condition.Subject) bool) error {
	for _, s := range slices.SortedFunc(slices.Values(p.came), func(a, b *condition.Subject) int { return cmp.Compare(a.Committed, b.Committed) }) {
		if s.Committed >= from && s.Committed < until && !each(s) {
			break
		}
	}
	return nil
}

func (p *past) Told(_ context.Context, from model.Time, each func(*model.KeptEvent) bool) error {
	for i := range p.told {
		if p.told[i].Key.Time() >= from && !each(&p.told[i]) {
			break
		}
	}
	return nil
}

func (p *past) keep(found []model.Event) {
	for _, f := range found {
		if at := slices.IndexFunc(f.Fields, func(a model.Argument) bool { return a.Name == FieldFinding }); at >= 0 {
			if f.Fields[at].Value.Int64() <= p.number {
				continue // it was told before a restart
			}
			p.number = f.Fields[at].Value.Int64()
		}
		if err := f.Validate(); err != nil {
			p.t.Fatal(err)
		}
		e := model.KeptEvent{Event: f, Committed: p.now, Key: model.EventKeyAt(p.now)}
		e.Position.Number = uint64(len(p.told) + 1)
		p.told = append(p.told, e)
	}
}

func (p *past) events() (all []model.Event) {
	for i := range p.told {
		all = append(all, p.told[i].Event)
	}
	return all
}

// comes lets an event come.
func (p *past) comes(s *condition.Subject) {
	p.now = s.Key.Time()
	p.came = append(p.came, s)
	p.engine.Observe(s)
	p.keep(p.engine.Findings())
}

// review re-evaluates late events, and reports whether it has finished with them.
func (p *past) review() bool {
	missed := p.engine.Missed(p.rule.ID)
	if missed.First == 0 {
		return true
	}
	result, err := p.rule.Review(p.t.Context(), missed, p.engine.Over(), p)
	if err != nil {
		p.t.Fatal(err)
	}
	p.keep(result.Events)
	if result.Again == 0 {
		p.engine.Settled(p.rule.ID, missed)
	}
	return result.Again == 0
}

// ends advances time until all windows have ended, and returns the final report for each group and
// window.
func (p *past) ends() []string {
	p.now += model.Time(time.Hour)
	p.engine.Advance(p.now)
	p.keep(p.engine.Findings())
	if missed := p.engine.Missed(p.rule.ID); missed.First != 0 {
		if !p.review() {
			p.t.Error("a review does not end")
		}
		if say, err := p.rule.Review(p.t.Context(), missed, p.engine.Over(), p); err != nil || len(say.Events) > 0 {
			p.t.Errorf("a second review says %s, %v", told(say.Events), err)
		}
	}
	last := reports{}
	for i := range p.told {
		if name, is := p.engine.rules[0].groupOf(&p.told[i].Event); is {
			last.add(name, &p.told[i])
		}
	}
	var all []string
	for _, group := range last {
		for _, w := range group {
			all = append(all, told([]model.Event{{Message: w.Message, First: w.First, Last: w.Last}})+fmt.Sprint(" ", w.Count))
		}
	}
	slices.Sort(all)
	return all
}

// drawnRule returns a small random rule of a kind that needs no baseline.
func drawnRule(draw *rand.Rand) Rule {
	r := Rule{ID: ruleID, When: `name == "fail"`, Count: 1 + draw.IntN(3), Window: time.Duration(3+draw.IntN(20)) * time.Second, Severity: model.SeverityInfo, Message: "{count}"}
	if draw.IntN(3) > 0 {
		r.By, r.Message = []string{"source"}, "{source} {count}"
	}
	switch draw.IntN(6) {
	case 0:
		r.Then = `name == "in"`
	case 1:
		r.Unless = `name == "in"`
	case 2:
		r.Unless = r.When
	case 3:
		r.Distinct = "user"
	case 4:
		r.Count = 1
	}
	return r
}

// TestFinalWordsAreTheSame checks that the final report for each group and window is the same, and is
// not repeated, whether events arrive on time, after an outage, or in pieces of any order. This also
// holds if the node is killed in between.
func TestFinalWordsAreTheSame(t *testing.T) {
	draw := seedtest.Rand(t)
	changed, found := 0, 0
	for range 300 {
		rule := drawnRule(draw)
		ordered, late := newPast(t, rule), newPast(t, rule)
		events, at := []*condition.Subject(nil), 0.0
		for range 5 + draw.IntN(40) {
			at += 0.01 + draw.ExpFloat64()*4
			events = append(events, happen(fmt.Sprintf("%f s%d %s user=u%d", at, draw.IntN(2), []string{"fail", "in"}[draw.IntN(2)], draw.IntN(3))))
		}
		for _, s := range events {
			s.Committed = s.Key.Time() // in whole microseconds
			ordered.comes(s)
		}
		for _, s := range outage(draw, events) {
			late.comes(s)
			switch draw.IntN(30) {
			case 0, 1, 2:
				late.review()
			case 3:
				late.save()
			case 4:
				late.restart()
			}
		}
		before := len(late.told)
		want, got := ordered.ends(), late.ends()
		if !slices.Equal(want, got) {
			for _, s := range late.came {
				t.Logf("%.2f (came %.2f) %s %s", float64(s.Committed-1_800_000_000e9)/1e9, float64(s.Key.Time()-1_800_000_000e9)/1e9, s.Source, s.Message)
			}
			t.Fatalf("%+v\n got %q\nwant %q\ntold %s", rule, got, want, told(late.events()))
		}
		found += len(want)
		changed += len(late.told) - before
	}
	if found < 300 || changed < 30 {
		t.Errorf("only %d were found, and %d told at the end", found, changed)
	}
}

// TestOvertakenOnTheWay has the second of two nodes' events arrive first, with neither being late.
// The sequence must still be evaluated correctly in the end.
func TestOvertakenOnTheWay(t *testing.T) {
	for _, rule := range []Rule{{Then: `name == "in"`}, {Unless: `name == "in"`}} {
		rule.ID, rule.When, rule.Count, rule.Window, rule.Severity = ruleID, `name == "fail"`, 1, 10*time.Second, model.SeverityInfo
		for _, order := range [][2]string{{"fail", "in"}, {"in", "fail"}} {
			ordered, mixed := newPast(t, rule), newPast(t, rule)
			first, second := happen("1 a "+order[0]), happen("2 b "+order[1])
			ordered.comes(first)
			ordered.comes(second)
			slow := *first.KeptEvent
			slow.Key = model.EventKeyAt(second.Key.Time() + 1e9)
			mixed.comes(second)
			mixed.comes(&condition.Subject{KeptEvent: &slow})
			if want, got := ordered.ends(), mixed.ends(); !slices.Equal(want, got) {
				t.Errorf("then %q, unless %q: %s before %s gives %q, and %q in their order", rule.Then, rule.Unless, order[0], order[1], got, want)
			}
		}
	}
}

// TestEndlessIsToldOnce checks that a finding that began too long ago to re-evaluate is not reported
// again, while a burst within it is found.
func TestEndlessIsToldOnce(t *testing.T) {
	for _, c := range []struct{ count, want int }{{1, 1}, {10, 1}} {
		p := newPast(t, Rule{ID: ruleID, When: "true", Count: c.count, Window: time.Minute, Severity: model.SeverityInfo})
		for second := 0; second < 12*3600; second += 30 {
			p.comes(happen(fmt.Sprint(second, " a x")))
		}
		for i := range 10 {
			s := happen(fmt.Sprint(11*3600+1+i, " a x"))
			s.Key = model.EventKeyAt(p.now + 1e9)
			p.comes(s)
		}
		p.review()
		if len(p.told) != c.want {
			t.Errorf("of %d, told are %s", c.count, told(p.events()))
		}
	}
}

// TestTooMuchCameLate checks that no finding is revoked if more events arrive late than a rule can
// hold.
func TestTooMuchCameLate(t *testing.T) {
	needs.Time(t)
	p := newPast(t, Rule{ID: ruleID, When: "true", By: []string{"source"}, Count: 3, Window: time.Hour, Severity: model.SeverityInfo})
	for second := range 3 {
		p.comes(happen(fmt.Sprint(second, " a x")))
	}
	p.comes(happen("9000 b x"))
	for i := range maxGroups + 10 {
		s := happen(fmt.Sprint(10+i%100, " s", i, " x"))
		s.Key = model.EventKeyAt(p.now + 1000)
		p.comes(s)
	}
	say, err := p.rule.Review(t.Context(), p.engine.Missed(ruleID), p.now, p)
	if model.KindOf(err) != model.KindExhausted || len(say.Events) > 0 || len(p.told) == 0 {
		t.Errorf("%d findings are told otherwise, of %d: %v", len(say.Events), len(p.told), err)
	}
}

// TestManyPassBeforeLateEvents checks that expired state is dropped during a re-evaluation, however
// many events it covers.
func TestManyPassBeforeLateEvents(t *testing.T) {
	needs.Time(t)
	p := newPast(t, Rule{ID: ruleID, When: "true", By: []string{"source"}, Count: 3, Window: 10 * time.Second, Severity: model.SeverityInfo})
	for second := range maxGroups/10 + 100 {
		for i := range 10 {
			p.comes(happen(fmt.Sprint(second, " s", second*10+i, " x")))
		}
		if second%5 == 0 { // goes on as long as they come
			p.comes(happen(fmt.Sprint(second, " a x")))
		}
	}
	s := happen("102 a x")
	s.Key = model.EventKeyAt(p.now + 1000)
	p.comes(s)
	if _, err := p.rule.Review(t.Context(), p.engine.Missed(ruleID), p.now, p); err != nil {
		t.Error(err)
	}
}

// outage lets some of the events come late, in pieces of any order.
func outage(draw *rand.Rand, events []*condition.Subject) []*condition.Subject {
	all := make([]*condition.Subject, len(events))
	var pieces [][]*condition.Subject
	from, length, of := draw.IntN(len(events)), draw.IntN(len(events)), draw.IntN(3)
	for i, s := range events {
		kept := *s.KeptEvent
		all[i] = &condition.Subject{KeptEvent: &kept}
		if i < from || i > from+length || of < 2 && s.Source != fmt.Sprint("s", of) {
			continue
		}
		if len(pieces) == 0 || draw.IntN(3) == 0 {
			pieces = append(pieces, nil)
		}
		pieces[len(pieces)-1] = append(pieces[len(pieces)-1], all[i])
	}
	draw.Shuffle(len(pieces), func(i, j int) { pieces[i], pieces[j] = pieces[j], pieces[i] })
	up := events[min(from+length, len(events)-1)].Committed + model.Time(Slack) + model.Time(draw.IntN(60))*1e9
	for _, s := range slices.Concat(pieces...) {
		up += 1e6 + model.Time(draw.IntN(2))*1e8
		s.Key = model.EventKeyAt(up)
	}
	slices.SortFunc(all, func(a, b *condition.Subject) int { return cmp.Compare(a.Key, b.Key) })
	return all
}
