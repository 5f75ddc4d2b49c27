package topologies

import (
	"cmp"
	"context"
	"net"
	"net/netip"
	"os"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"banyan/devices"
	"banyan/devices/bacnet"
	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server"
	"banyan/topologies/internal/refbuilding"
	"banyan/topologies/internal/refsite"
)

// datagrams is a UDP network in memory. An open socket would stop virtual time.
type datagrams struct {
	mu    sync.Mutex // guards ports
	ports map[netip.AddrPort]*datagramPort
}

type datagram struct {
	from net.Addr
	data []byte
}

type datagramPort struct {
	net.PacketConn // it has no deadlines
	network        *datagrams
	at             netip.AddrPort
	in             chan datagram
	closed         chan struct{}
}

func (d *datagrams) listen(at netip.AddrPort) (net.PacketConn, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if at.Port() == 0 {
		at = netip.AddrPortFrom(at.Addr(), uint16(50000+len(d.ports)))
	}
	d.ports[at] = &datagramPort{network: d, at: at, in: make(chan datagram, 1024), closed: make(chan struct{})}
	return d.ports[at], nil
}

func (p *datagramPort) LocalAddr() net.Addr { return net.UDPAddrFromAddrPort(p.at) }

func (p *datagramPort) Close() error {
	close(p.closed)
	return nil
}

func (p *datagramPort) WriteTo(data []byte, to net.Addr) (int, error) {
	p.network.mu.Lock()
	defer p.network.mu.Unlock()
	if far := p.network.ports[to.(*net.UDPAddr).AddrPort()]; far != nil && len(far.in) < cap(far.in) {
		far.in <- datagram{p.LocalAddr(), slices.Clone(data)}
	}
	return len(data), nil
}

func (p *datagramPort) ReadFrom(buffer []byte) (int, net.Addr, error) {
	select {
	case got := <-p.in:
		return copy(buffer, got.data), got.from, nil
	case <-p.closed:
		return 0, nil, net.ErrClosed
	}
}

// quietRun is a network in virtual time, beside SNMP agents and a building that it may monitor.
type quietRun struct {
	*alertNetwork
	site  *refsite.Site
	house *refbuilding.Building
}

func inQuietRun(t *testing.T, topology string, switches int, f func(*quietRun)) {
	began, clock := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC), &refsite.Clock{}
	clock.Set(began)
	site, err := refsite.Start(refsite.Config{Switches: switches, Now: clock.Now})
	noError(t, err)
	defer site.Close()

	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(began))
		go clock.Follow(t.Context())
		lan := &datagrams{ports: map[netip.AddrPort]*datagramPort{}}
		house, err := refbuilding.StartOn(0, lan.listen)
		noError(t, err)
		defer house.Close()
		defer time.Sleep(10 * time.Minute) // a changed BACnet device cancels its subscriptions in the background

		all, err := server.CheckingDrivers()
		noError(t, err)
		all[slices.IndexFunc(all, func(d devices.Driver) bool { return d.Schema().Kind == bacnet.Kind })] = bacnet.NewOn(lan.listen)
		checked, err := Check("quiet.yaml", []byte(topology), all)
		noError(t, err)
		s, err := Start(t.Context(), checked, Options{Dir: t.TempDir(), Drivers: all})
		noError(t, err)
		w := &faultWatch{alertNetwork: &alertNetwork{t, s, map[string]*Client{}}}
		defer w.close()
		f(&quietRun{w.alertNetwork, site, house})
	})
}

// add gives a node the devices of one kind, of those that the demo's office has.
func (q *quietRun) add(node, kind string) {
	q.must(addOffice(q.Context(), q.at(node), slices.DeleteFunc(officeDevices(q.site, q.house), func(d demoContext) bool { return d.kind != kind })))
}

// watch defines a limit that no value reaches. QUIET_WATCH replaces its pattern, since a limit on every
// variable takes most of a long run's time.
func (q *quietRun) watch(node, pattern string) {
	q.create(node, "/alerts/everything", "alert", "watch="+cmp.Or(os.Getenv("QUIET_WATCH"), pattern), "critical_at=1e30")
}

// expectQuiet lets time pass: a week with TRIALS=full, or as long as QUIET_FOR says. QUIET_POLL makes
// the devices that are polled more often take that interval. Only the named alerts may be raised.
func (q *quietRun) expectQuiet(length time.Duration, alerts ...string) {
	q.slowPolls(quietPoll())
	settled := time.Now().Add(10 * time.Minute).Truncate(5 * time.Minute)
	if chosen, err := time.ParseDuration(os.Getenv("QUIET_FOR")); err == nil {
		length = chosen
	} else if os.Getenv("TRIALS") == "full" {
		length = 7 * 24 * time.Hour
	}
	time.Sleep(length)

	for place, c := range q.clients { // their sessions may have expired
		defer c.Close()
		delete(q.clients, place)
	}
	for _, node := range q.topology.Names() {
		for _, message := range q.blindLimitsRaised(node) {
			q.Errorf("%s raised: %s", node, message)
		}
		q.expectNoDoubt(node, settled, alerts...)
	}
}

// quietPoll is the shortest poll interval, or 0 for the devices' own.
func quietPoll() time.Duration {
	interval, _ := time.ParseDuration(os.Getenv("QUIET_POLL"))
	return interval
}

func (q *quietRun) slowPolls(interval time.Duration) {
	for _, node := range q.topology.Names() {
		devices, _ := q.Node(node).Tree().Snapshot(model.MustPath("/devices"))
		for _, c := range devices {
			if now := c.SettingNamed("poll_interval"); !now.IsNone() && now.Duration() < interval {
				q.set(node, c.Path.String()+":poll_interval", interval.String())
			}
		}
	}
}

func (q *quietRun) blindLimitsRaised(node string) (messages []string) {
	c, err := q.Client(q.Context(), node, server.AdminName) // an earlier session may have expired
	q.must(err)
	defer c.Close()
	page, err := c.Events.Read(q.Context(), &apiv1.ReadRequest{Filter: &apiv1.EventFilter{Path: "/alerts/blind-limit", Name: "alert_raised"}, Limit: 100})
	q.must(err)
	for _, e := range page.GetEvents() {
		messages = append(messages, e.GetMessage())
	}
	return messages
}

// expectOneBlindLimit shows that the run could have raised one.
func (q *quietRun) expectOneBlindLimit(node string) {
	time.Sleep(7*time.Minute + 5*quietPoll())
	if raised := q.blindLimitsRaised(node); len(raised) != 1 {
		q.Errorf("after a real fault, %s has raised %q", node, raised)
	}
}

const oneNode = "network: quiet\nnodes: {berlin: {}}"

// TestHeavyReferenceSiteHasNoBlindLimit has a site with one device of each sort, or all with TRIALS=full.
func TestHeavyReferenceSiteHasNoBlindLimit(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	switches := refsite.Office
	if os.Getenv("TRIALS") == "full" {
		switches = refsite.Reference
	}
	inQuietRun(t, oneNode, switches, func(q *quietRun) {
		q.add("berlin", "snmp")
		q.watch("berlin", "/devices/**:*")
		q.expectQuiet(time.Hour)

		q.set("berlin", "/devices/ups-01:timeout", "200ms") // a timeout passes in real time
		q.must(q.site.Inject("ups-01", refsite.Dead))
		q.expectOneBlindLimit("berlin")
	})
}

func TestHeavyBuildingHasNoBlindLimit(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inQuietRun(t, oneNode, 1, func(q *quietRun) {
		q.add("berlin", "bacnet")
		q.watch("berlin", "/devices/**:*")
		q.expectQuiet(6 * time.Hour)

		q.set("berlin", "/devices/ahu1:instance", "9") // which does not answer
		q.expectOneBlindLimit("berlin")
	})
}

// noSyslog stands in for a connection to a syslog receiver, whose socket would stop virtual time.
type noSyslog struct{ net.Conn }

func (noSyslog) Write(p []byte) (int, error) { return len(p), nil }

// TestHeavyDemoHasNoBlindLimit has the demo's incidents and faults, none of which lasts long.
func TestHeavyDemoHasNoBlindLimit(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inQuietRun(t, string(demoCity), refsite.Office, func(q *quietRun) {
		if os.Getenv("QUIET_OFFICE") != "no" { // the two tests above have the office's devices
			q.add(officeNode, "snmp")
			q.add(officeNode, "bacnet")
		}
		q.watch(officeNode, "/devices/**:*")
		q.watch("hq", "/regions/*/sites/*/devices/*:*,/models/city:total_flow")
		d := &incidentRunner{buildings: map[string]building{}, report: q.Errorf}
		for _, i := range incidents {
			d.buildings[i.node] = building{q.at(i.node), noSyslog{}}
		}

		ctx, stop := context.WithCancel(q.Context())
		var running sync.WaitGroup
		defer running.Wait()
		defer stop()
		running.Go(func() { d.run(ctx) })
		running.Go(func() {
			if err := injectOfficeFaults(ctx, q.site); err != nil {
				q.Error(err)
			}
		})
		q.expectQuiet(20*time.Minute, "bearing-hot", "door-forced")
	})
}
