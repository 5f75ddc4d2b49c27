package archive

import (
	"fmt"
	"strings"
	"testing"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/codec"
)

func TestPromptReplacementsAreABurst(t *testing.T) {
	for _, c := range []struct {
		name     string
		messages []string
		apart    int64
		burst    bool
	}{
		{"five readings in a second", []string{"1 2 3 4 5"}, 0, true},
		{"a few seconds apart", []string{"1", "2", "3", "4"}, 3000, true},
		{"one correction", []string{"1 2"}, 0, false},
		{"repeats", []string{"1 1 1 1 1"}, 0, false},
		{"one message", []string{"1+2+3+4+5"}, 0, false},
		{"corrections after a while", []string{"1", "2", "3", "4", "5"}, 20_000, false},
	} {
		for _, age := range []int64{1000, Hour} {
			s := newSender(t)
			s.clock.Add(5000)
			at := s.now() - age
			for _, message := range c.messages {
				s.tell(at, message)
				s.clock.Add(c.apart)
			}
			if got := s.Bursts(); (len(got) == 1) != c.burst {
				t.Errorf("%s, %d ms old: the bursts are %v", c.name, age, got)
			}
		}
	}
}

func TestBurstEnds(t *testing.T) {
	for name, end := range map[string]func(*sender){
		"after an hour":             func(s *sender) { s.clock.Add(burstMemory + 1) },
		"when all are kept":         func(s *sender) { s.rule.KeepsSameTime = true },
		"when they are corrections": func(s *sender) { s.rule.ExpectsCorrections = true },
	} {
		s := newSender(t)
		for second := range int64(burstReplacements) { // two readings in each second
			s.tell(s.minute(-60)+1000*second, "1 2")
		}
		before := len(s.Bursts())
		end(s)
		if after := len(s.Bursts()); before != 1 || after != 0 {
			t.Errorf("%s: there were %d bursts, and are %d", name, before, after)
		}
	}
}

func TestUndecidedRuleKeepsABurstAndDoubtsIt(t *testing.T) {
	for _, age := range []int64{1000, Hour} {
		s := newSender(t)
		s.clock.Add(5000)
		s.rule.KeepsSameTime, s.rule.DoubtsSameTime = true, true
		at := s.now() - age
		s.tell(at-1000, "9")
		if got := s.result(measured, always).SameTime; got != 0 {
			t.Errorf("%d ms old: a single reading is doubted at %d", age, got)
		}

		s.tell(at, "1 2 3 4 5")
		if got := s.values(model.TypeFloat64); got != "9 1 2 3 4 5" || len(s.Bursts()) > 0 {
			t.Errorf("%d ms old: history has %s, and the bursts %v", age, got, s.Bursts())
		}
		if got := s.result(measured, always).SameTime; got != at {
			t.Errorf("%d ms old: the doubt is at %d, want %d", age, got, at)
		}

		s.rule.DoubtsSameTime = false
		if got := s.result(measured, always).SameTime; got != 0 {
			t.Errorf("%d ms old: a chosen rule is doubted at %d", age, got)
		}
	}
}

func TestPromptReadingsAreKeptAndLaterOnesCorrect(t *testing.T) {
	for _, c := range []struct{ first, later, want string }{
		{"1 2 3 4 5", "", "1 2 3 4 5"},
		{"1 1 2 2", "", "1 2"},
		{"1 2 r1", "", "1 2"},
		{"1 2", "1 2", "1 2"},
		{"1+2 1+2", "", "1 2"},
		{"1+2 3+4", "", "1 2 3 4"},
		{"1", "2", "2"},
		{"1", "2 r1", "2"},
		{"1", "1 2", "2"},
		{"1+2", "3+4", "3 4"},
	} {
		for _, age := range []int64{1000, Hour} {
			s := newSender(t)
			s.clock.Add(5000)
			s.rule.KeepsPrompt = true
			at := s.now() - age
			s.tell(at, c.first)
			s.clock.Add(15_000)
			s.tell(at, c.later)
			if got := s.readings(); got != c.want || len(s.Bursts()) > 0 {
				t.Errorf("%q, then %q, %d ms old: history has %s, and the bursts %v", c.first, c.later, age, got, s.Bursts())
			}
		}
	}
}

// readings returns the values that a sum counts.
func (s *sender) readings() string {
	var got []string
	var previous Point
	for _, p := range s.all(measured.Type, 3) {
		if p.Good() && previous.Code != codec.CodeRepeat {
			got = append(got, fmt.Sprint(p.Number(measured.Type)))
		}
		previous = p
	}
	return strings.Join(got, " ")
}

func TestPromptReadingsAreKeptOutOfOrder(t *testing.T) {
	s := newSender(t)
	s.clock.Add(5000)
	s.rule.KeepsPrompt = true
	s.tell(s.now()-2000, "1")
	s.tell(s.now()-1000, "3")
	s.tell(s.now()-2000, "2")
	if got := s.readings(); got != "1 2 3" {
		t.Errorf("history has %s", got)
	}
}

func TestRepeatedLiveValueHoldsAgainButIsNoReading(t *testing.T) {
	s := newSender(t)
	s.clock.Add(5000)
	s.rule.KeepsPrompt = true
	at := s.now() - 1000
	s.tell(at, "1 2 1")
	held := s.result(measured, Range{From: at + 100, Until: at + 101, Limit: 1}).Points
	if got := s.readings(); got != "1 2" || !held[0].Good() || held[0].Number(measured.Type) != 1 {
		t.Errorf("history has %s, and %v holds", got, held)
	}
}

func TestEarlierReadingOfATimeCountsAsReplaced(t *testing.T) {
	s := newSender(t)
	s.clock.Add(5000)
	s.rule.KeepsPrompt = true
	at := s.now() - 1000
	s.tell(at, "1 2")
	for value, want := range map[float64]bool{1: true, 2: false, 3: false} {
		if got, err := s.WasReplaced(t.Context(), measured, sampleAt(at, value)); err != nil || got != want {
			t.Errorf("%v: %t, %v", value, got, err)
		}
	}
}
