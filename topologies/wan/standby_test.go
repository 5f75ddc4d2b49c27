package wan

import (
	"fmt"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
)

// TestStaffGetMailDuringACutAboveTheRelay has the mail server in the site's own network.
func TestStaffGetMailDuringACutAboveTheRelay(t *testing.T) {
	needs.Time(t)
	isolated(t, func(n *network) {
		s := n.newRemoteSite()
		hq := s.hq
		inbox := s.device.start(25, "/usr/bin/python3", "-um", "aiosmtpd", "-n", "-l", switchIP+":25")

		hq.banyan("fleet", "standby", "shops", "email", "server="+switchIP, "tls=none", "from=banyan@example.org", "to=staff@example.org",
			"--sites", "/north/sites/*", "--after", "10s")
		hq.await("in-sync", "fleet", "status")
		hq.banyan("create", farSite+"/devices/freezer", "simulator", "poll_interval=1s")
		hq.banyan("create", farSite+"/alerts/warm", "alert", "watch=/devices/freezer:setpoint", "when=value > 80", "message=the freezer is warm")
		hq.await(`standby-shops \(standby\)`, "coverage", farSite)

		hq.banyan("create", farSite+"/channels/own-host", "webhook", "url=https://"+siteIP+":8443")
		if _, err := hq.attempt("", "call", farSite+"/channels/own-host:test"); err == nil || !strings.Contains(err.Error(), "the node's own host") {
			n.Errorf("a channel to the site's own address: %v", err)
		}

		hq.banyan("set", farSite+"/devices/freezer:setpoint", "90")
		hq.await("the freezer is warm", "alerts")
		hq.banyan("drill", farSite+"/devices/freezer", "--cut-off", "--for", "15s")
		hq.await(`resolved .* delivered`, "call", farSite+"/channels/standby-shops:deliveries")
		if mails := n.read(inbox.log); !strings.Contains(mails, "[DRILL]") || strings.Contains(mails, "the freezer is warm") {
			n.Fatalf("before the cut, the staff must get only the drill:\n%s", mails)
		}

		if mails := n.read(inbox.log); strings.Contains(mails, "localhost:") || strings.Contains(mails, "127.0.0.1:") {
			n.Errorf("the staff cannot open the link:\n%s", mails)
		}

		n.run("ip", "link", "set", "to-a", "down")
		waittest.Eventually(n, func() error {
			if mails := n.read(inbox.log); !strings.Contains(mails, "the freezer is warm") {
				return fmt.Errorf("the staff have got only:\n%s", mails)
			}
			return nil
		})
	})
}
