package trials

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/seedtest"
	"banyan/proto/apiv1"
)

// TestFindingsSurviveKills kills a node while messages arrive for a rule that reports each new one.
// Each must be found once, however often it came and whenever the node was killed.
func TestFindingsSurviveKills(t *testing.T) {
	needs.Time(t)
	random := seedtest.Rand(t)
	tr := start(t, `network: finding
nodes:
  site:
    rules:
      new: {when: name == "message", by: message, window: 744h, message: "{message}"}
`, nil)
	var told sync.Map // messages that were confirmed
	for round := range times(6, 60) {
		site, killed := tr.at("site"), make(chan struct{})
		var writers sync.WaitGroup
		for writer := range 4 {
			writers.Go(func() {
				for i := 0; ; i++ {
					text := fmt.Sprintf("%d %d %d", round, writer, i/2) // each comes twice
					_, err := site.Events.Append(t.Context(), &apiv1.AppendRequest{Path: "/system", Events: []*apiv1.Event{{Name: "message", Message: text}}})
					if err != nil {
						return
					}
					told.Store(text, true)
				}
			})
		}
		go func() {
			time.Sleep(time.Duration(100+random.IntN(900)) * time.Millisecond) // another process works meanwhile
			close(killed)
		}()
		<-killed
		tr.kill(tr.pid("site"))
		writers.Wait()
		tr.restart("site")
	}
	wanted := 0
	told.Range(func(any, any) bool { wanted++; return true })
	if wanted == 0 {
		t.Fatal("no message was confirmed")
	}
	found := map[string]int{} // messages that were kept and never confirmed, too
	tr.until("each message is found", time.Minute, func() bool {
		clear(found)
		q := &apiv1.ReadRequest{Limit: 1000, Filter: &apiv1.EventFilter{Name: "incident"}}
		for {
			answer, err := tr.at("site").Events.Read(t.Context(), q)
			if err != nil {
				t.Fatal(err)
			}
			for _, e := range answer.GetEvents() {
				found[e.GetMessage()]++
			}
			if q.After = answer.GetCursor(); q.GetAfter() == "" {
				all := true
				told.Range(func(text, _ any) bool { all = found[text.(string)] > 0; return all })
				return all
			}
		}
	})
	told.Range(func(text, _ any) bool {
		if found[text.(string)] != 1 {
			t.Errorf("%q was found %d times", text, found[text.(string)])
		}
		return !t.Failed()
	})
	for text, times := range found {
		if times != 1 {
			t.Fatalf("%q was found %d times", text, times)
		}
	}
	t.Logf("%d messages, each found once", wanted)
}
