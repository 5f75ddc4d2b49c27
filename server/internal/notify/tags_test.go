package notify

import (
	"testing"
	"time"
)

func TestRoutesSelectAndGroupByTags(t *testing.T) {
	tagged := func(env, team string) func(*observed) {
		return func(o *observed) { o.Tags = map[string]string{"env": env, "team": team} }
	}
	s := newStory(t, "tags=env=prod", "group_by=tags.team")
	s.set("a", tagged("prod", "water"))
	s.set("b", tagged("prod", "water"))
	s.set("c", tagged("test", "water"))
	s.set("d")
	s.expect(time.Second, "1 ops raised a,b")
	s.set("e", tagged("prod", "power")) // another group, which need not wait for group_interval
	s.expect(time.Minute, "1 ops raised e")
	s.set("a", cleared, func(o *observed) { o.Tags = nil }) // its device was removed
	s.expect(time.Minute, "1 ops resolved a")
}
