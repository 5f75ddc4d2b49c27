package maintenance

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/moduletest"
	"banyan/tree"
)

const day = 24 * time.Hour

// pastNode is a node whose virtual time begins at midnight on 2000-01-01.
type pastNode struct {
	*moduletest.Node
	t *testing.T
}

func withWindows(t *testing.T, f func(n pastNode, admin moduletest.User)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		n := moduletest.Start(t, func(n *moduletest.Node) []controller.Module {
			return []controller.Module{Module(Config{
				Env: n.Env, Decider: n.Router.Decider, CheckPlace: func(*controller.Proposal) error { return nil },
				Definitions: func() []model.Path { return nil },
			})}
		})
		f(pastNode{n, t}, n.Admin())
	})
}

// expect compares the past times that count for a device, as DAY HOUR-HOUR, with ! for excused ones.
func (n pastNode) expect(device, want string) {
	n.t.Helper()
	var got []string
	for _, path := range n.Subjects.Windows() {
		c, _ := n.Tree.Lookup(path)
		w, err := ParsePast(&c, n.Subjects.Of(path))
		if err != nil {
			n.t.Fatal(err)
		}
		if w == nil || !w.Covers(n.Router.Decider(), &tree.Context{Path: model.MustPath(device), Schema: &model.Schema{Kind: "simulator"}}) {
			continue
		}
		for start, end := range w.Spans(time.Unix(0, 0), time.Now()) {
			got = append(got, start.UTC().Format("02 15-")+end.UTC().Format("15")+map[bool]string{true: "!"}[w.Excused != 0])
		}
	}
	slices.Sort(got)
	if text := strings.Join(got, ", "); text != want {
		n.t.Errorf("%s: got %q, want %q", device, text, want)
	}
}

// skip lets time pass, most of it while the node is stopped, which is much faster.
func (n pastNode) skip(d time.Duration) {
	time.Sleep(2 * reachEvery)
	n.Stop()
	time.Sleep(d - 2*reachEvery)
	n.Restart()
}

func (n pastNode) records() (paths []string) {
	for _, c := range controller.OwnWhere(n.Tree, isRecord) {
		paths = append(paths, c.Path.String())
	}
	return paths
}

var nightly = []string{"paths=/devices/a", "at=02:00", "duration=1h", "timezone=UTC"}

func TestChangesLeaveThePastAlone(t *testing.T) {
	withWindows(t, func(n pastNode, admin moduletest.User) {
		admin.Create("/maintenance/nightly", Kind, nightly...)
		n.skip(day)
		admin.Set("/maintenance/nightly:comment", "patching")
		admin.Set("/maintenance/nightly:until", "2001-01-01T00:00:00Z")
		if records := n.records(); len(records) > 0 {
			t.Errorf("changes that concern only the future left %v", records)
		}

		admin.Set("/maintenance/nightly:at", "05:00")
		n.skip(day)
		admin.Set("/maintenance/nightly:paths", "/devices/b")
		n.skip(day)
		admin.Set("/maintenance/nightly:enabled", "false")
		n.skip(day)
		admin.Set("/maintenance/nightly:enabled", "true")
		n.skip(day)
		admin.Remove("/maintenance/nightly")
		n.skip(day)
		n.expect("/devices/a", "01 02-03, 02 05-06")
		n.expect("/devices/b", "03 05-06, 05 05-06")

		admin.Create("/maintenance/nightly", Kind, append(nightly, "from=2000-01-01T00:00:00Z")...) // as an undo does
		n.expect("/devices/a", "01 02-03, 02 05-06")
	})
}

func TestReusedWindowDoesNotCountWhileItWasOver(t *testing.T) {
	withWindows(t, func(n pastNode, admin moduletest.User) {
		admin.Create("/maintenance/work", Kind, "paths=/devices", "until=2000-01-01T01:00:00Z")
		n.skip(3 * time.Hour)
		admin.Set("/maintenance/work:until", "2000-01-01T09:00:00Z")
		n.skip(2 * time.Hour)
		admin.Set("/maintenance/work:until", "2000-01-01T04:00:00Z") // it has silenced alerts until now
		n.skip(2 * time.Hour)
		n.expect("/devices/a", "01 00-01, 01 03-05")
	})
}

func TestEarlierStartIsMarkedAsExcused(t *testing.T) {
	withWindows(t, func(n pastNode, admin moduletest.User) {
		n.skip(5 * time.Hour)
		admin.Create("/maintenance/past", Kind, "paths=/devices/a", "from=2000-01-01T01:00:00Z", "until=2000-01-01T02:00:00Z", "since=1999-01-01T00:00:00Z")
		excuse := n.records()[0]
		admin.Create("/maintenance/late", Kind, "paths=/devices/b", "until=2000-01-01T07:00:00Z")
		n.skip(3 * time.Hour)
		admin.Set("/maintenance/late:from", "2000-01-01T04:00:00Z")
		n.expect("/devices/a", "01 01-02!")
		n.expect("/devices/b", "01 04-05!, 01 05-07")

		refused := admin.Refused(model.KindConflict, "record of past maintenance")
		refused.Set(excuse+":paths", "/devices")
		refused.Set(excuse+":excused", "2000-01-01T00:00:00Z")
		refused.Remove(excuse)
		admin.Set(excuse+":enabled", "false")
		n.expect("/devices/a", "")
		admin.Remove(excuse)
	})
}

func TestRecordsOutlastTheirFolder(t *testing.T) {
	withWindows(t, func(n pastNode, admin moduletest.User) {
		admin.Create("/maintenance/team", controller.KindFolder)
		admin.Create("/maintenance/team/nightly", Kind, nightly...)
		n.skip(day)
		admin.Set("/maintenance/team/nightly:duration", "2h")
		n.skip(day)
		admin.Remove("/maintenance/team")
		n.expect("/devices/a", "01 02-03, 02 02-04")
	})
}

func TestWindowCountsWhileItsAuthorHadTheRights(t *testing.T) {
	withWindows(t, func(n pastNode, admin moduletest.User) {
		n.AddUser("ann", "/**,configure").Create("/maintenance/nightly", Kind, nightly...)
		n.AddUser("bob", "/maintenance/**,configure", "/devices/**,view", "/devices/b/**,operate").
			Create("/maintenance/wide", Kind, "paths=/devices", "until=2000-01-01T01:00:00Z", "reach=all")
		n.skip(day)
		admin.Remove("/users/ann")
		n.skip(day)
		admin.Set("/maintenance/nightly:comment", "ours now")
		n.skip(day)
		n.expect("/devices/a", "01 02-03, 03 02-03")
	})
}

func TestOtherTiersCountOnlyWhatTheyCanJudge(t *testing.T) {
	subject := &access.Subject{Patterns: []model.Pattern{model.MustPattern("/site/devices")}}
	for pairs, want := range map[string]string{
		"from=2000-01-01T00:00:00Z;reach=all":  "true <nil>",
		"from=2000-01-01T00:00:00Z":            "true <nil>",
		"from=2000-01-01T00:00:00Z;reach=none": "false <nil>",
		"from=2000-01-01T00:00:00Z;reach=part": "true " + ErrOnlyOwnerKnows.Error(),
		"":                                     "true " + ErrOnlyOwnerKnows.Error(), // it would cover all of the past
	} {
		c := tree.Context{Path: model.MustPath("/site/maintenance/w"), Schema: &schema, Route: tree.Route{{}}}
		for _, s := range schema.Settings {
			c.Settings = append(c.Settings, settingsOf(&schema, "paths=/devices;until=2001-01-01T00:00:00Z;"+pairs)(s.Name))
		}
		w, err := ParsePast(&c, subject)
		if got := fmt.Sprint(w != nil && w.selects(model.MustPath("/site/devices/a")), " ", err); got != want {
			t.Errorf("%s: got %s, want %s", pairs, got, want)
		}
	}
}
