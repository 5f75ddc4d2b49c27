package topologies

import (
	"context"
	"fmt"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
	"banyan/topologies/internal/refsite"
)

func TestReminderOfAUPSSaysWhatIsLeftNow(t *testing.T) {
	needs.Time(t)
	clock := &refsite.Clock{}
	clock.Set(time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)) // when the network starts
	site, err := refsite.Start(refsite.Config{Switches: 1, UPSs: 1, Now: clock.Now})
	noError(t, err)
	t.Cleanup(site.Close)

	paging(t, "", []string{"definitions=/**/checks", "repeat=5m"}, func(n *alertNetwork, r *toldReceiver) {
		ctx, stop := context.WithCancel(n.Context())
		defer stop()
		go clock.Follow(ctx)

		n.create("berlin", "/devices/ups", "snmp", fmt.Sprint("address=", site.Device("ups-01").Address()))
		time.Sleep(time.Minute)
		_, err := n.at("berlin").Tree.Call(ctx, &apiv1.CallRequest{ // with one severity, it cannot get worse
			Path: "/checks", Function: "set", Texts: map[string]string{"path": "/devices/ups", "check": "ups-on-battery", "severity": "critical"},
		})
		n.must(err)

		n.must(site.Inject("ups-01", refsite.OnBattery))
		r.expect(n, 2*time.Minute, "raised ups runs on battery (45 min left, 90 % charge) true")
		n.must(site.Inject("ups-01", refsite.BatteryLow))
		r.expect(n, 5*time.Minute, "reminder ups runs on battery (4 min left, 12 % charge) true")
	})
}
