package wan

import (
	"os"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
)

const (
	page = "firewalls.md"

	haproxyEndingTLS = "HAProxy that ends TLS"
	haproxyByName    = "HAProxy that routes by name"

	// siteCertificate is what clients trust where a reverse proxy ends TLS.
	siteCertificate = "/etc/ssl/banyan/fullchain.pem"
)

func TestOnlyPort443(t *testing.T) {
	needs.Time(t)
	isolated(t, func(n *network) {
		n.firewall(allow(siteIP, hqIP, 443))
		hq, probe := n.newPublicHQ(), n.newProbe()

		probe.join(hq.invite(), "direct")
		exercise(hq, probe)
	})
}

// The router drops large packets, and sends no ICMP about them.
func TestMTUHole(t *testing.T) {
	needs.Time(t)
	isolated(t, func(n *network) {
		n.firewall("meta length > 1400 drop", allow(siteIP, hqIP, 443))
		hq, probe := n.newPublicHQ(), n.newProbe()

		probe.join(hq.invite(), "direct, small packets")
		exercise(hq, probe)
	})
}

func TestNginx(t *testing.T) {
	needs.Time(t)
	isolated(t, func(n *network) {
		n.publish(hqIP)
		n.firewall(allow(siteIP, hqIP, 443))
		hq, probe := n.newHQ(recipe(n.TB, "sign-in.md", "Reverse proxies", "yaml")), n.newProbe()
		n.issueSiteCertificate()

		site := recipe(n.TB, "sign-in.md", "Reverse proxies", "nginx")
		configure := func(location string) string {
			server := strings.TrimSuffix(site, "}\n") + location + "}\n"
			return n.write("/run/nginx.conf", "daemon off;\nerror_log stderr notice;\nevents {}\nhttp {\naccess_log off;\n"+server+"}\n")
		}
		nginx := hq.start(443, "nginx", "-e", "stderr", "-c", configure(""))
		reload := func() {
			retired := func() int { return strings.Count(n.read(nginx.log), "gracefully shutting down") }
			before := retired()
			if err := nginx.Process.Signal(syscall.SIGHUP); err != nil {
				n.Fatal(err)
			}
			waittest.Until(n, "nginx retires its worker", func() bool { return retired() > before })
		}

		token := hq.invite()
		probe.logInTo(hq, siteCertificate)
		probe.cannotJoin(token, "does not pass WebSocket upgrades")
		configure(recipe(n.TB, page, "nginx", "nginx"))
		reload()
		probe.join(token, "websocket")

		// Nothing but the WebSocket's empty messages now keeps nginx from closing it after 60 s.
		hq.banyan("set", "/mounts/berlin:interval", "never")
		probe.banyan("set", "/links/hq:beat", "5m")
		probe.await(`^10m`, "get", "/links/hq:detection")
		probe.await(`^up `, "get", "/links/hq:state")
		outages := func() int { return strings.Count(n.read(probe.server.log), "a link is down") }
		before := outages()
		time.Sleep(80 * time.Second)

		reload()
		hq.banyan("set", "/mounts/berlin:interval", "live")
		exercise(hq, probe)
		if outages() > before || strings.Contains(n.read(nginx.log), "timed out") {
			n.Error("the link has dropped while it was idle, or at the reload")
		}
	})
}

func (n *network) issueSiteCertificate() {
	n.Helper()
	certificate, key := n.certificate(hqName)
	n.write(siteCertificate, certificate)
	n.write("/etc/ssl/banyan/privkey.pem", key)
	n.write("/etc/ssl/banyan/site.pem", certificate+key)
}

// haproxy starts a load balancer, whose port 443 is all that the site can reach.
func (n *network) haproxy(hq *node, config string) {
	n.Helper()
	n.publish(balancerIP)
	n.firewall(allow(siteIP, balancerIP, 443))
	n.issueSiteCertificate()
	n.write("/etc/ssl/banyan/ca.pem", n.read(hq.ca()))
	n.host("balancer", balancerIP).start(443, "haproxy", "-db", "-f", n.write("/run/haproxy.cfg", config))
}

func TestHAProxyEndingTLS(t *testing.T) {
	needs.Time(t)
	isolated(t, func(n *network) {
		hq, probe := n.newHQ(recipe(n.TB, page, haproxyEndingTLS, "yaml")), n.newProbe()
		otherMembers := regexp.MustCompile(`(?m)^ +server [bc] .*\n`)
		n.haproxy(hq, otherMembers.ReplaceAllString(recipe(n.TB, page, haproxyEndingTLS, "haproxy"), ""))
		probe.logInTo(hq, siteCertificate)

		token := hq.invite()
		hq.banyan("set", "/links:accept_on_api", "false")
		probe.cannotJoin(token, "does not accept links on its HTTPS port")
		hq.banyan("set", "/links:accept_on_api", "true")
		probe.join(token, "websocket")
		exercise(hq, probe)
	})
}

func TestHAProxyRoutingByName(t *testing.T) {
	needs.Time(t)
	isolated(t, func(n *network) {
		hq, probe := n.newHQ(""), n.newProbe()
		n.haproxy(hq, strings.ReplaceAll(recipe(n.TB, page, haproxyByName, "haproxy"), " send-proxy-v2", ""))

		byAddress := hq.banyan("invite", "other", "--as", "consumer", "--mount", "/sites/other", "--address", "https://"+balancerIP)
		probe.cannotJoin(byAddress, "dial that name and not an IP address")
		probe.join(hq.invite(), "direct")
		exercise(hq, probe)
	})
}

func TestHAProxyWithProxyProtocol(t *testing.T) {
	needs.Time(t)
	isolated(t, func(n *network) {
		hq, probe := n.newHQ(recipe(n.TB, page, haproxyByName, "yaml")), n.newProbe()
		n.haproxy(hq, recipe(n.TB, page, haproxyByName, "haproxy"))
		probe.logInTo(hq, hq.ca())

		probe.join(hq.invite(), "direct")
		exercise(hq, probe)
	})
}

const proxyURL = "http://proxy.example.org:3128"

// squid starts an HTTP proxy, which is all that the site can reach.
func (n *network) squid(config string) daemon {
	n.Helper()
	n.firewall(allow(siteIP, proxyIP, 3128), allow(proxyIP, hqIP, 443))
	if err := os.Mkdir("/var/log/squid", 0o755); err != nil {
		n.Fatal(err)
	}
	n.run("chown", "proxy", "/var/log/squid")

	// Its name server is a closed port of its own, since /etc/hosts has the only name that it needs.
	config += "visible_hostname proxy.example.org\ndns_nameservers 127.0.0.1\npinger_enable off\n"
	return n.host("proxy", proxyIP).start(3128, "squid", "-N", "-d1", "-f", n.write("/etc/squid/squid.conf", config))
}

func TestSquidWithPassword(t *testing.T) {
	needs.Time(t)
	isolated(t, func(n *network) {
		hq, probe := n.newPublicHQ(), n.newProbe()
		n.write("/etc/squid/passwords", "berlin:"+n.run("openssl", "passwd", "-apr1", "correct horse"))
		n.squid(recipe(n.TB, page, "Squid with a password", "squid"))
		through := func(password string) []string {
			return []string{"--proxy", proxyURL, "--proxy-user", "berlin", "--proxy-password-file", n.write("/run/proxy.word", password)}
		}

		token := hq.invite()
		probe.cannotJoin(token, "rejected this link's user name and password", through("wrong")...)
		probe.join(token, "direct", through("correct horse")...)
		exercise(hq, probe)
	})
}

const inspectionCA = "inspection.example.org"

func (n *network) inspectingSquid(hq *node, config string) {
	n.Helper()
	certificate, key := n.certificate(inspectionCA)
	n.write("/etc/squid/inspection.pem", certificate+key)
	n.write("/etc/squid/ca.pem", n.read(hq.ca()))
	n.squid(config)
}

func TestSquidInspecting(t *testing.T) {
	needs.Time(t)
	isolated(t, func(n *network) {
		hq, probe := n.newPublicHQ(), n.newProbe()
		n.inspectingSquid(hq, recipe(n.TB, page, "Squid that inspects TLS", "squid"))

		probe.join(hq.invite(), "websocket", "--proxy", proxyURL)
		exercise(hq, probe)
	})
}

// That is Squid's default, and one of the manual's ways to refuse a link.
func TestSquidInspectingWithoutUpgrades(t *testing.T) {
	needs.Time(t)
	isolated(t, func(n *network) {
		hq, probe := n.newPublicHQ(), n.newProbe()
		upgrades := regexp.MustCompile(`http_upgrade_request_protocols .*\n`)
		n.inspectingSquid(hq, upgrades.ReplaceAllString(recipe(n.TB, page, "Squid that inspects TLS", "squid"), ""))

		probe.cannotJoin(hq.invite(), "does not pass WebSocket upgrades on to the node; its certificate is signed by CN="+inspectionCA, "--proxy", proxyURL)
	})
}
