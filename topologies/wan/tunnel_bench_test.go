package wan

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"
)

// BenchmarkAlertsDuringACopy measures how long an alert takes from a site to a webhook of hq: without a
// tunnel, and during a download and an upload. The slow link has a buffer of four seconds.
func BenchmarkAlertsDuringACopy(b *testing.B) {
	isolated(b, func(n *network) {
		s := n.newRemoteSite()
		delays := s.alertDelays()
		n.run("mkdir", "/run/web")
		n.run("truncate", "-s", "100G", "/run/web/large")
		s.startWeb("/run/web", 8080)

		shape := strings.Fields("root tbf rate 2mbit burst 3000 limit 1000000")
		n.run(append([]string{"tc", "qdisc", "add", "dev", "to-site"}, shape...)...)
		s.probe.must(append([]string{"tc", "qdisc", "add", "dev", "eth0"}, shape...)...)
		s.compareDelays("2 Mbit/s", delays, time.Minute)

		n.run("tc", "qdisc", "delete", "dev", "to-site", "root")
		s.probe.must("tc", "qdisc", "delete", "dev", "eth0", "root")
		s.compareDelays("fast", delays, 15*time.Second)
	})
}

// alertDelays has the site raise an alert twice a second.
func (s *remoteSite) alertDelays() <-chan time.Duration {
	listener, err := net.Listen("tcp", "10.0.1.1:0")
	if err != nil {
		s.hq.Fatal(err)
	}
	delays := make(chan time.Duration, 1000)
	go http.Serve(listener, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { //nolint:errcheck // it ends with the process
		var sent struct {
			Event  string
			Alerts []struct{ Since time.Time }
		}
		if json.NewDecoder(r.Body).Decode(&sent) == nil && sent.Event == "raised" {
			delays <- time.Since(sent.Alerts[0].Since)
		}
	}))

	s.hq.banyan("create", "/channels/clock", "webhook", "url=http://"+listener.Addr().String())
	s.hq.banyan("create", "/routes/clock", "route", "channel=/channels/clock", "group_by=alert", "group_wait=0s", "gather=0s")
	s.hq.banyan("create", farSite+"/devices/clock", "simulator", "points=1", "rate=4", "poll_interval=1h")
	s.hq.banyan("create", farSite+"/alerts/odd", "alert", "watch=/devices/clock/*:p000", "when=int(value) % 2 == 1")
	return delays
}

func (s *remoteSite) compareDelays(link string, delays <-chan time.Duration, lasts time.Duration) {
	curl := []string{"curl", "-s", "-o", "/dev/null", "--max-time", fmt.Sprint(lasts.Seconds())}
	for _, load := range []struct {
		name    string
		command []string
	}{
		{"idle", []string{"sleep", "15"}},
		{"download", slices.Concat(curl, []string{"http://127.0.0.1:8080/large"})},
		{"upload", slices.Concat(curl, []string{"-T", "/run/web/large", "http://127.0.0.1:8080/put"})},
	} {
		for len(delays) > 0 {
			<-delays
		}
		before, began := s.carried(), time.Now()
		_, _ = s.hq.try("", load.command...) // curl fails when its time is over
		speed := float64(s.carried()-before) / time.Since(began).Seconds()

		var took []time.Duration
		for len(delays) > 0 {
			took = append(took, (<-delays).Round(time.Millisecond))
		}
		slices.Sort(took)
		if len(took) == 0 {
			s.hq.Fatalf("%s, %s: no alert arrived", link, load.name)
		}
		fmt.Printf("%s, %s: %.2f Mbit/s; %d alerts took %s at the median, and %s at most\n", link, load.name, speed*8/1e6, len(took), took[len(took)/2], took[len(took)-1])
	}
}

// carried returns the bytes of the only session. curl would also count what waits in its socket.
func (s *remoteSite) carried() int64 {
	var session struct {
		Sent, Received json.Number
	}
	if err := json.Unmarshal([]byte(s.hq.banyan("tunnels", "--json")), &session); err != nil {
		s.hq.Fatal(err)
	}
	sent, _ := session.Sent.Int64() // 0 if it is missing
	received, _ := session.Received.Int64()
	return sent + received
}
