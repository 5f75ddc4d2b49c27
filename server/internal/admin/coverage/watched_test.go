package coverage

import (
	"strings"
	"testing"

	"banyan/model"
	"banyan/tree"
)

func TestRemedyOfOnlyReachabilityFitsTheKind(t *testing.T) {
	for kind, want := range map[string]string{"tcp": "and send if", "http": "set body_contains", "dns": "set expected_answers", "snmp": "choose a profile"} {
		e := &entry{Context: tree.Context{Path: model.MustPath("/devices/a"), Schema: &model.Schema{Kind: kind}}}
		j := evaluator{byKey: map[holeKey]*hole{}}
		j.evaluate(e, e.Path, aspectWatched, evidence{}, causeOnlyReachability)
		if _, remedy := j.holes[0].why.describe("/"); !strings.Contains(remedy, want) {
			t.Errorf("%s: the remedy is %q, want %q", kind, remedy, want)
		}
	}
}
