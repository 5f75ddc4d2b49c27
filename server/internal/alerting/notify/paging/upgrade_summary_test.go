package paging

import (
	"testing"
	"time"
)

func TestFirstFindingsOfNewChecksAreOneMessage(t *testing.T) {
	t.Parallel()
	first := func(o *Observation) { o.Alert.Labels = map[string]string{"after_upgrade": "summary"} }
	s := newStory(t, "group_by=alert")
	s.set("a", first)
	s.set("other")
	s.expect(15*time.Minute, "1 ops raised other")
	s.set("b", first)
	s.expect(10*time.Minute, "300 ops raised a,b")
	s.set("a", cleared)
	s.expect(time.Minute, "1 ops resolved a")
}
