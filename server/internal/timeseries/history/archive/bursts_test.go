package archive

import (
	"testing"

	"banyan/model"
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
