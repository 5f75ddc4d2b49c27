package server

import (
	"crypto/rand"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/linkv1"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
)

// TestWhatAnExportLeavesOut checks that entries excluded from an export disappear at the consumer,
// and that requests for them over the link get the same error as for nonexistent ones.
func TestWhatAnExportLeavesOut(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	linkUp(berlin, hq, "berlin", "/sites/berlin", "configure")
	if _, err := berlin.execute(router.Request{Op: controller.OpCreate, Path: model.MustPath("/devices/sim"), Kind: "simulator", Arguments: []model.Argument{
		{Name: "poll_interval", Value: model.Duration(time.Hour)},
	}}); err != nil {
		t.Fatal(err)
	}
	const device = "/sites/berlin/devices/sim"
	hq.waits(device+":setpoint", func(got string) bool { return got != "absent" })
	set := func(name, value string) {
		t.Helper()
		if _, err := berlin.execute(router.Request{Op: controller.OpSet, Path: model.MustPath("/exports/hq"), Name: name, Value: model.String(value)}); err != nil {
			t.Fatal(err)
		}
	}
	schema := func() *model.Schema {
		c, _ := hq.Tree().Lookup(model.MustPath(device))
		if c.Schema == nil {
			return &model.Schema{}
		}
		return c.Schema
	}
	asks := map[string]*linkv1.ExecuteRequest{
		"poll_interval": {Operation: &linkv1.ExecuteRequest_Set{Set: &linkv1.SetOperation{Name: "poll_interval"}}},
		"setpoint":      {Operation: &linkv1.ExecuteRequest_Set{Set: &linkv1.SetOperation{Name: "setpoint"}}},
		"echo":          {Operation: &linkv1.ExecuteRequest_Call{Call: &linkv1.CallOperation{Function: "echo"}}},
	}
	answer := func(name string, as string) string {
		t.Helper()
		request := asks[name]
		// A request with the ID of an earlier one would get the answer to that.
		request.Id, request.Path, request.Principal = []byte(rand.Text()[:16]), "/devices/sim", &linkv1.Principal{Person: "alice", Node: "hq"}
		switch operation := request.Operation.(type) {
		case *linkv1.ExecuteRequest_Set:
			operation.Set.Name = as
		case *linkv1.ExecuteRequest_Call:
			operation.Call.Function = as
		}
		_, err := berlin.peers.Serve(t.Context(), "hq", request)
		if err == nil {
			return "done"
		}
		return strings.ReplaceAll(err.Error(), ":"+as, ":it")
	}
	for _, test := range []struct{ shows, hidden string }{
		{"settings,variables", "echo"}, {"settings,functions", "setpoint"}, {"variables,functions", "poll_interval"},
	} {
		set("shows", test.shows)
		deadline := time.Now().Add(20 * time.Second)
		for {
			s := schema()
			if (len(s.Settings) > 0) == strings.Contains(test.shows, "settings") && (len(s.Variables) > 0) == strings.Contains(test.shows, "variables") &&
				(len(s.Functions) > 0) == strings.Contains(test.shows, "functions") {
				break
			}
			if time.Now().After(deadline) {
				t.Fatalf("%s: hq has %d settings, %d variables, %d functions", test.shows, len(s.Settings), len(s.Variables), len(s.Functions))
			}
			<-time.After(10 * time.Millisecond)
		}
		for name := range asks {
			hidden, absent := answer(name, name), answer(name, "nothing")
			if (hidden == absent) != (name == test.hidden) {
				t.Errorf("%s is shown, %s: %s\nfor what is not there: %s", test.shows, name, hidden, absent)
			}
		}
	}
	_, err := berlin.execute(router.Request{Op: controller.OpSet, Path: model.MustPath("/exports/hq"), Name: "shows", Value: model.String("alarms")})
	if model.KindOf(err) != model.KindInvalid || !strings.Contains(err.Error(), "use any of settings, variables and functions") {
		t.Errorf("an export that shows alarms: %v", err)
	}
}
