package wan

import (
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
)

// TestSiteIsRepairedFromHQ does everything from two tiers above a site at which nobody ever logs in.
func TestSiteIsRepairedFromHQ(t *testing.T) {
	needs.Time(t)
	isolated(t, func(n *network) {
		s := n.newRemoteSite()
		options := s.startSSH()
		s.support()
		s.copyOverSSH(options)
		s.browse()
	})
}

func (s *remoteSite) support() {
	hq := s.hq
	hq.await("a link is up", "fleet", "logs", farSite, "--since", "1h")
	hq.banyan("fleet", "log-level", farSite, "devices=debug", "--for", "1m")
	hq.await("open", "fleet", "port", farSwitch, "22")
	hq.await("(?s)10.0.8.1 .*"+switchIP+" .*reached", "fleet", "traceroute", farSwitch)
	hq.await(switchIP, "fleet", "ping", farSite, "--address", switchIP)
	hq.await("wrote", "fleet", "bundle", farSite)
	hq.await("is back", "fleet", "restart", farSite)
}

func (s *remoteSite) copyOverSSH(options []string) {
	hq := s.hq
	if got := hq.must(slices.Concat([]string{"ssh"}, options, []string{"switch1", "echo $SSH_CONNECTION"})...); !strings.HasPrefix(got, siteIP+" ") {
		hq.Errorf("the switch sees the connection as %s", got)
	}

	hq.run("sh", "-c", "head -c 100000000 /dev/urandom > /run/firmware")
	for _, files := range [][]string{{"/run/firmware", "switch1:/run/uploaded"}, {"switch1:/run/uploaded", "/run/downloaded"}} {
		began := time.Now()
		hq.must(slices.Concat([]string{"scp"}, options, files)...)
		hq.Logf("100 MB to %s took %s", files[1], time.Since(began).Round(time.Millisecond))
	}
	hq.run("cmp", "/run/firmware", "/run/downloaded")
	hq.await(`(?s)22 +100\d{6} +\d+ .*22 +\d+ +100\d{6} `, "tunnels", "records", farSite)

	if _, err := hq.attempt("", "tunnel", farSwitch, "23", "--stdio"); err == nil || !strings.Contains(err.Error(), "does not list "+switchIP+":23") {
		hq.Errorf("a port that is not listed: %v", err)
	}
}

// browse loads 200 files over 30 connections of one session.
func (s *remoteSite) browse() {
	page := strings.Repeat("<p>port is up</p>\n", 2000)
	s.device.write("/run/web/page", page)
	s.startWeb("/run/web", 8080)

	s.hq.must("curl", "-sSf", "--parallel", "--parallel-immediate", "--parallel-max", "30", "-o", "page-#1", "http://127.0.0.1:8080/page?[1-200]")
	if got := s.hq.must("sh", "-c", "cat page-*"); got != strings.Repeat(page, 200) {
		s.hq.Errorf("the pages have %d bytes, and not %d", len(got), 200*len(page))
	}
}
