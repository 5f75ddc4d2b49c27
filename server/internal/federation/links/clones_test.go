package links

import (
	"encoding/json"
	"strconv"
	"strings"
	"testing"
	"time"

	"banyan/model"
	"banyan/peering"
)

// cloneScript plays meetings. A chain is written with one letter for each epoch; R is a restore.
type cloneScript struct {
	seen  machines
	known peering.Life
	now   time.Time
}

// meet presents a chain beside the accepted machine, just after its loss (early), or long after (alone).
func (s *cloneScript) meet(chain, when string) (accepted bool) {
	s.now = s.now.Add(time.Hour)
	m := &peering.Meeting{Known: s.known.Chain, Live: when != "alone", Answers: when == "beside"}
	for i, letter := range []rune(chain) {
		m.Told.Chain = append(m.Told.Chain, model.Begin{Epoch: model.Epoch{Ordinal: uint64(i + 1), Random: uint64(letter)}, First: 1})
		if letter == 'R' {
			m.Told.Restores = []peering.RestoreID{{1}}
		}
	}
	if s.seen.judge(m, s.known.Restores, nil, s.now).refused != "" {
		s.seen = s.seen.refuse(m, s.now)
		return false
	}
	s.seen = s.seen.accept(m, s.now)
	s.known = m.Told
	return true
}

func TestWhichMachineIsAccepted(t *testing.T) {
	for name, script := range map[string]string{
		"waiting does not help a copy":     "-ax beside, alert 1, -ax alone, -axy alone, +abc alone, -axyz alone, alert 1",
		"nor another card of that image":   "-ax beside, -ay alone, alert 2",
		"a copy of a running node":         "-abx beside, -abx alone, -abxy alone, +abc alone, alert 1",
		"a snapshot is rolled back":        "-ax early, quiet 1, +ax alone, quiet 0",
		"the original returns in time":     "-ax early, +ab alone, alert 1, -ax alone",
		"a restart after a power cut":      "+abc early, quiet 0",
		"the copy boots first":             "+ax alone, -ab beside, choose 2, quiet 1, -ax alone, +abc alone, -axy alone, quiet 1",
		"a running node's copy is first":   "+abx alone, -ab beside, choose 2, -abx alone, +ab alone, -abxy alone, +abc alone",
		"a choice can be changed":          "-ax beside, choose 2, +ax alone, -ab alone, choose 1, +ab alone, -ax alone",
		"a further copy is reported":       "-ax beside, choose 1, -ax beside, quiet 1, -ay beside, alert 2",
		"a restored backup takes over":     "-ax beside, -aR beside, +aR alone, -ax alone, -ab alone",
		"but not one that was rejected":    "-aR beside, choose 1, -aR alone",
		"a rejected machine gets restored": "-ax beside, choose 1, +axR alone",
	} {
		s := &cloneScript{now: time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)}
		s.meet("ab", "alone")
		for step := range strings.SplitSeq(script, ", ") {
			verb, argument, _ := strings.Cut(step, " ")
			number, _ := strconv.Atoi(argument)
			var ok bool
			switch verb {
			case "choose":
				s.seen, ok = s.seen.choose(number)
			case "alert", "quiet":
				ok = (s.seen.problem() != "") == (verb == "alert") && len(s.seen.Others) == number
			default:
				ok = s.meet(verb[1:], argument) == (verb[0] == '+')
			}
			if !ok {
				t.Errorf("%s: %q fails with %+v", name, step, s.seen)
			}
		}
	}
}

func TestManyClonesAreBounded(t *testing.T) {
	s := &cloneScript{now: time.Now()}
	s.meet("ab", "alone")
	for i := range rune(maxClones + 10) {
		if chain := "a" + string(1000+i); s.meet(chain, "beside") || s.meet(chain, "alone") {
			t.Fatalf("copy %d is accepted", i)
		}
	}
	stored, err := json.Marshal(s.seen)
	if err != nil || len(stored) > 128<<10 || !strings.Contains(s.seen.problem(), "not listed") {
		t.Errorf("%d bytes, %v: %s", len(stored), err, s.seen.problem())
	}
}
