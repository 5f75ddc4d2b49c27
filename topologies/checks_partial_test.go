package topologies

import (
	"context"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/miekg/dns"

	"banyan/internal/testing/needs"
	"banyan/topologies/internal/refsite"
)

// resolveTo gives every name the IPv4 addresses that a function returns. It replaces the resolver of
// the process, so the test must not be parallel.
func resolveTo(t *testing.T, addresses func() []string) {
	socket, err := net.ListenPacket("udp", "127.0.0.1:0")
	noError(t, err)
	server := dns.Server{PacketConn: socket, Handler: dns.HandlerFunc(func(w dns.ResponseWriter, q *dns.Msg) {
		reply := new(dns.Msg).SetReply(q)
		reply.Authoritative = true
		header := dns.RR_Header{Name: q.Question[0].Name, Rrtype: dns.TypeA, Class: dns.ClassINET}
		for _, address := range addresses() {
			if q.Question[0].Qtype == dns.TypeA {
				reply.Answer = append(reply.Answer, &dns.A{Hdr: header, A: net.ParseIP(address)})
			}
		}
		_ = w.WriteMsg(reply) // the lookup fails
	})}
	go server.ActivateAndServe() //nolint:errcheck // it ends with the socket

	usual := net.DefaultResolver
	net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		return net.Dial("udp", socket.LocalAddr().String())
	}}
	t.Cleanup(func() {
		net.DefaultResolver = usual
		socket.Close()
	})

	// The first lookup makes channels that the whole process shares, which must not belong to a bubble.
	_, err = net.LookupHost("first.test")
	noError(t, err)
}

func TestDeadAddressThatNoPollTriesIsAWarning(t *testing.T) {
	needs.Time(t)
	url := serveWithoutKeepAlive(t, func(http.ResponseWriter, *http.Request) {})
	var addresses atomic.Value
	addresses.Store("127.0.0.1")
	resolveTo(t, func() []string { return strings.Fields(addresses.Load().(string)) })

	inNetworkOf(t, oneNode, func(n *alertNetwork) {
		n.create("berlin", "/devices/shop", "http", "url="+strings.Replace(url, "127.0.0.1", "shop.test", 1))
		n.same("a healthy site", n.activeAt("berlin", 7*time.Minute), "")

		addresses.Store("127.0.0.1 127.0.0.2")
		n.same("before the delay", n.activeAt("berlin", 4*time.Minute), "")
		n.same("after the delay", n.activeAt("berlin", 3*time.Minute), "shop works, but")
		n.contains("the message", n.alerts("berlin")[0].GetMessage(), "not at 127.0.0.2:")
		n.restart("berlin")
		n.same("after a restart", n.activeAt("berlin", 2*time.Minute), "shop works, but")
		n.same("recoveries", n.countTransitions("cleared"), 0)

		addresses.Store("127.0.0.1")
		n.same("without the address", n.activeAt("berlin", 2*time.Minute), "")
	})
}

func TestStalledSNMPTableIsAWarning(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	objects, _, err := refsite.ReadRecording(strings.NewReader(snmpRecording +
		"1.3.6.1.2.1.2.2.1.1.1|2|1\n1.3.6.1.2.1.2.2.1.2.1|4|eth0\n1.3.6.1.2.1.2.2.1.7.1|2|1\n1.3.6.1.2.1.2.2.1.8.1|2|1\n"))
	noError(t, err)
	agent, err := refsite.NewAgent(refsite.AgentConfig{Objects: objects})
	noError(t, err)
	t.Cleanup(agent.Close)

	inNetworkOf(t, oneNode, func(n *alertNetwork) {
		// Each unanswered request takes its timeout in real time.
		n.create("berlin", "/devices/tank", "snmp", "address="+agent.Address(), "poll_interval=2m", "timeout=1s", "retries=0")
		n.same("a healthy agent", n.activeAt("berlin", 5*time.Minute), "")

		agent.SetStalled("1.3.6.1.2.1.2.2")
		n.same("before the delay", n.activeAt("berlin", 4*time.Minute), "")
		n.same("after the delay", n.activeAt("berlin", 4*time.Minute), "tank: the agent")
		n.contains("the message", n.alerts("berlin")[0].GetMessage(), "no answer for these tables: interfaces")

		agent.SetStalled("")
		n.same("it answers again", n.activeAt("berlin", 3*time.Minute), "")
	})
}
