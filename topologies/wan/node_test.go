package wan

import (
	"fmt"
	"os"
	"regexp"
	"strings"

	"banyan/internal/testing/waittest"
)

const mount = "/sites/berlin"

// node is banyan on a host, where the command line is logged in to it.
type node struct {
	*host
	server   daemon
	password string
}

// newNode creates and starts a node. The keys of settings are added to the sections of its node.yaml.
func newNode(h *host, name string, port int, settings string, flags ...string) *node {
	h.Helper()
	n := &node{host: h}
	n.password = n.banyan(append([]string{"init", "--dir", "node", "--name", name, "--api", fmt.Sprint("0.0.0.0:", port), "--host", "127.0.0.1"}, flags...)...)
	n.configure(settings)
	n.serve(port)

	waittest.Eventually(n, func() error {
		_, err := n.attempt(n.password, "login", fmt.Sprint("127.0.0.1:", port), "--ca", n.ca(), "--name", "admin")
		return err
	})
	return n
}

// newHQ starts the central node for a reverse proxy or a load balancer. Its listener for links is on loopback.
func (n *network) newHQ(settings string) *node {
	n.Helper()
	return newNode(n.host("a", hqIP), "hq", 8443, settings, "--host", hqName)
}

// newPublicHQ starts the central node with port 443 as its only one.
func (n *network) newPublicHQ() *node {
	n.Helper()
	n.publish(hqIP)
	return newNode(n.host("a", hqIP), "hq", 443, "", "--host", hqName, "--links", "0.0.0.0:443")
}

func (n *network) newProbe() *node {
	n.Helper()
	return newNode(n.host("site", siteIP), "berlin", 8443, "")
}

var yamlSection = regexp.MustCompile(`(?m)^(\w+:\n)((?: .*\n)+)`)

func (n *node) configure(settings string) {
	n.Helper()
	path := n.home + "/node/node.yaml"
	text := "\n" + n.read(path)
	for _, section := range yamlSection.FindAllStringSubmatch(settings, -1) {
		head, keys := "\n"+section[1], section[2]
		if !strings.Contains(text, head) {
			text += head
		}
		text = strings.Replace(text, head, head+keys, 1)
	}
	n.write(path, text)
}

func (n *node) serve(port int) {
	n.Helper()
	n.server = n.start(port, os.Getenv(programVariable), "serve", "--dir", "node")
}

func (n *node) ca() string { return n.home + "/node/ca.pem" }

func (n *node) attempt(input string, words ...string) (string, error) {
	return n.try(input, append([]string{os.Getenv(programVariable)}, words...)...)
}

func (n *node) feed(input string, words ...string) string {
	n.Helper()
	out, err := n.attempt(input, words...)
	if err != nil {
		n.Fatal(err)
	}
	return out
}

func (n *node) banyan(words ...string) string {
	n.Helper()
	return n.feed("", words...)
}

// await repeats a command until its output matches a regular expression.
func (n *node) await(pattern string, words ...string) {
	n.Helper()
	wanted := regexp.MustCompile(pattern)
	waittest.Eventually(n, func() error {
		out, err := n.attempt("", words...)
		if err == nil && !wanted.MatchString(out) {
			return fmt.Errorf("at %s, banyan %s does not match %s:\n%s", n.name, strings.Join(words, " "), pattern, out)
		}
		return err
	})
}

// invite returns an invitation to the address in the browser.
func (n *node) invite() string {
	n.Helper()
	return n.banyan("invite", "berlin", "--as", "consumer", "--mount", mount, "--address", hqURL)
}

// join redeems an invitation, and checks the link's transport.
func (n *node) join(token, transport string, flags ...string) {
	n.Helper()
	n.feed(token, append([]string{"join", "-", "--right", "configure"}, flags...)...)
	n.await(`^up `, "get", "/links/hq:state")
	n.await(`^"?`+transport+`"?  `, "get", "/links/hq:transport")
}

// cannotJoin checks that joining fails, and names the cause.
func (n *node) cannotJoin(token, cause string, flags ...string) {
	n.Helper()
	_, err := n.attempt(token, append([]string{"join", "-"}, flags...)...)
	if err == nil || !strings.Contains(err.Error(), cause) {
		n.Fatalf("joining must fail with %q, but: %v", cause, err)
	}
	n.Log(err)
}

// logInTo logs the site's command line in to hq, as the profile hq. It checks that hq sees the site's
// address, and not that of a proxy.
func (n *node) logInTo(hq *node, ca string) {
	n.Helper()
	waittest.Eventually(n, func() error {
		_, err := n.attempt(hq.password, "login", hqURL, "--ca", ca, "--name", "admin", "--profile", "hq")
		return err
	})
	n.await(regexp.QuoteMeta(siteIP), "--profile", "hq", "sessions")
}

// exercise checks that commands go down a link, and that values, events and an alert come up.
func exercise(hq, probe *node) {
	hq.Helper()
	const pump = "/devices/pump"
	probe.banyan("create", pump, "simulator", "points=200", "poll_interval=1s")
	probe.banyan("create", "/alerts/too-high", "alert", "watch="+pump+":setpoint", "when=value > 80")
	hq.await(`^([2-9]|\d\d+) +good`, "get", mount+pump+"/group-000:p199")

	long := strings.Repeat("0123456789", 500) // several packets in each direction
	hq.await(long, "call", mount+pump+":echo", "string="+long, "--json")
	hq.banyan("set", mount+pump+":setpoint", "90")
	probe.await(`^90 `, "get", pump+":setpoint")
	hq.await(`active.*too-high|too-high.*active`, "alerts", "--path", mount, "--json")

	probe.banyan("events", "append", pump, "the bearing is hot", "--severity", "error")
	hq.await("the bearing is hot", "events", "--path", mount)
}
