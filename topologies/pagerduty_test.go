package topologies

import (
	"fmt"
	"net/http/httptest"
	"testing"
	"time"

	"banyan/internal/testing/desktest"
	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
)

func TestPagerDutyPagesWheneverNobodyHasTheAlert(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	for _, setting := range []string{"send_acknowledged=true", "send_acknowledged=false"} {
		service := &desktest.PagerDuty{}
		server := httptest.NewServer(service)
		t.Cleanup(server.Close)
		inAlertNetwork(t, "", func(n *alertNetwork) {
			expect := func(incidents string, alerts ...string) {
				n.Helper()
				n.expect(15*time.Second, "berlin", alerts...)
				if got := fmt.Sprint(service.Statuses()); got != incidents {
					n.Fatalf("with %s, PagerDuty has %s, want %s", setting, got, incidents)
				}
			}
			n.create("hq", "/channels/pd", "webhook", "preset=pagerduty", "url="+server.URL+"/v2/enqueue", "token=t", "api_url="+server.URL, "api_token=t", "api_interval=5s")
			n.create("hq", "/routes/pd", "route", "channel=/channels/pd", "group_interval=1s", "repeat=25s", setting)
			id := n.raiseHot()
			service.Move("acknowledged", time.Now())
			expect("[acknowledged]", "hot [admin@hq]")

			service.Move("triggered", time.Now())
			n.restart("hq")
			expect("[triggered]", "hot")
			service.Move("acknowledged", time.Now())
			expect("[acknowledged]", "hot [admin@hq]")

			_, err := n.act("berlin", &apiv1.ActOnAlertRequest{Id: id, Action: "unacknowledge"})
			n.must(err)
			expect("[resolved triggered]", "hot")
			expect("[resolved triggered]", "hot") // after a plain reminder

			service.Move("resolved", time.Now())
			n.set("berlin", "/alerts/hot:enabled", "false")
			expect("[resolved resolved]")
		})
	}
}

func TestSharedIncidentIsAcknowledgedAsAWhole(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	service := &desktest.PagerDuty{}
	server := httptest.NewServer(service)
	t.Cleanup(server.Close)
	inAlertNetwork(t, "", func(n *alertNetwork) {
		n.create("hq", "/channels/pd", "webhook", "preset=pagerduty", "url="+server.URL+"/v2/enqueue", "token=t", "api_url="+server.URL, "api_token=t", "api_interval=5s")
		n.create("hq", "/routes/pd", "route", "channel=/channels/pd", "gather=1m")
		n.set("berlin", "/alerts/device-down:message", "down")
		for _, name := range []string{"a", "b", "c"} {
			n.create("berlin", "/devices/"+name, "simulator", "points=0", "fail_ratio=1")
			time.Sleep(10 * time.Second)
		}
		time.Sleep(3 * time.Minute)
		n.same("the incidents", fmt.Sprint(service.Statuses()), "[triggered triggered]")

		service.Move("acknowledged", time.Now())
		n.expect(15*time.Second, "berlin", "down [admin@hq]", "down [admin@hq]", "down [admin@hq]")
		service.Move("triggered", time.Now())
		n.expect(15*time.Second, "berlin", "down", "down", "down")
	})
}
