package trials

import (
	"fmt"
	"syscall"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
)

// TestEventsOfWhatIsNew checks that an event of a newly created device reaches each tier, although
// the event travels faster than its context.
func TestEventsOfWhatIsNew(t *testing.T) {
	needs.Time(t)
	tr := start(t, forgetful, nil)
	const all = 1000
	site := tr.pid("site")
	tr.signal(site, syscall.SIGSTOP) // so that everything comes at once
	for i := range all {
		path := fmt.Sprintf("/devices/new-%d", i)
		if _, err := tr.at("probe").Tree.Create(t.Context(), &apiv1.CreateRequest{Path: path, Kind: "folder"}); err != nil {
			t.Fatal(err)
		}
		if _, err := tr.at("probe").Events.Append(t.Context(), &apiv1.AppendRequest{Path: path, Events: []*apiv1.Event{{Message: "it begins", Severity: "error"}}}); err != nil {
			t.Fatal(err)
		}
	}
	tr.signal(site, syscall.SIGCONT)
	for _, node := range []string{"site", "hq"} {
		tr.until("what happened to all that is new is known at "+node, 30*time.Second, func() bool {
			there := 0
			if err := tr.keptEvents(node, 0, func(e keptRow) error {
				if e.message == "it begins" {
					there++
				}
				return nil
			}); err != nil || there > all {
				t.Fatalf("%s has %d of %d events, %v", node, there, all, err)
			}
			return there == all
		})
	}
}
