package topologies

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
	"time"

	"banyan/model"
	"banyan/server"
)

// incidentEvery is the time between two incidents in the demo city. The first comes at once.
const incidentEvery = 40 * time.Second

// incident is something that goes wrong in the demo city, and ends by itself.
type incident struct {
	node, path string
	function   string // of a plant device; empty for an outage of the link at path
	lasts      time.Duration
	syslog     string // what the equipment reports about it
}

// incidents happen in this order, again and again.
var incidents = []incident{
	{"berlin", "/devices/pump-3", "fault", 70 * time.Second, "<131>%s plc-1 vfd: booster pump: vibration above limit, check lubrication"},
	{"hamburg", "/links/region-north", "", 25 * time.Second, "<132>%s router lte0: carrier lost"},
	{"lisbon", "/devices/chiller-2", "fault", 60 * time.Second, "<131>%s bms chiller2: compressor tripped on high pressure"},
	{"oslo", "/devices/door", "fault", 30 * time.Second, "<132>%s access gate: opened without a valid badge"},
	{"berlin", "/devices/meter", "disconnect", 30 * time.Second, "<132>%s sw-1 port: ge-0/0/7 link down"},
	{"oslo", "/links/region-south", "", 25 * time.Second, "<132>%s router lte0: carrier lost"},
	{"hamburg", "/devices/feeder-a", "fault", 50 * time.Second, "<131>%s relay-a protection: overcurrent stage 1 picked up"},
}

// routineSyslog is the syslog of a quiet building. Each line takes a time and a number.
var routineSyslog = []string{
	"<30>%s router dhcpd: DHCPACK on 10.20.0.%d via eth1",
	"<38>%s server sshd: Accepted publickey for maintenance from 10.20.0.%d port 50122",
	"<30>%s server chronyd: selected source 10.0.0.1, offset %d us",
	"<134>%s access reader: badge %d accepted",
	"<134>%s plc-1 runtime: scan cycle completed, %d ms worst case",
	"<133>%s sw-1 lldp: neighbor on port %d refreshed",
	"<132>%s firewall filter: dropped inbound TCP from 198.51.100.%d to port 23",
}

var syslogPath = model.MustPath("/devices/syslog")

// building is a site of the demo city at which incidents happen.
type building struct {
	client *Client
	syslog net.Conn
}

// incidentRunner runs the scripted incidents of the demo city, through the API and syslog like any
// client.
type incidentRunner struct {
	buildings map[string]building
	report    func(format string, args ...any)
}

// startIncidents gives each building a syslog receiver on a free port, and starts the incidents.
func startIncidents(ctx context.Context, n *Network) (stop func(), err error) {
	d := &incidentRunner{buildings: map[string]building{}, report: n.progressf}
	for _, i := range incidents {
		if _, known := d.buildings[i.node]; known {
			continue
		}
		var b building
		if b.client, err = n.Client(ctx, i.node, server.AdminName); err == nil {
			if b.syslog, err = syslogAt(ctx, b.client); err != nil {
				b.client.Close()
			}
		}
		if err != nil {
			d.close()
			return nil, err
		}
		d.buildings[i.node] = b
	}
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() { d.run(ctx) })
	return func() {
		cancel()
		running.Wait()
		d.close()
	}, nil
}

func syslogAt(ctx context.Context, client *Client) (net.Conn, error) {
	free, err := allocateAddresses(1)
	if err != nil {
		return nil, err
	}
	address := model.String(free[0])
	err = client.create(ctx, syslogPath, "syslog", "Syslog receiver", map[string]model.Value{"udp": address})
	if model.KindOf(err) == model.KindExists { // from an earlier run in this directory
		err = client.set(ctx, syslogPath, "udp", address)
	}
	if err != nil {
		return nil, err
	}
	return (&net.Dialer{}).DialContext(ctx, "udp", free[0])
}

func (d *incidentRunner) close() {
	for _, b := range d.buildings {
		b.client.Close()
		_ = b.syslog.Close()
	}
}

// run sends routine syslog and starts incidents until ctx ends.
func (d *incidentRunner) run(ctx context.Context) {
	var running sync.WaitGroup
	defer running.Wait()
	routine := time.NewTicker(time.Second)
	next := time.NewTimer(0)
	defer routine.Stop()
	defer next.Stop()
	for count := 0; ; {
		select {
		case <-ctx.Done():
			return
		case <-routine.C:
			for _, b := range d.buildings {
				if rand.IntN(2) == 0 {
					b.log(routineSyslog[rand.IntN(len(routineSyslog))], 2+rand.IntN(46))
				}
			}
		case <-next.C:
			i := incidents[count%len(incidents)]
			running.Go(func() {
				if err := d.start(ctx, i); err != nil && ctx.Err() == nil {
					d.report("the incident at %s%s did not happen: %v", i.node, i.path, err)
				}
			})
			count++
			next.Reset(incidentEvery)
		}
	}
}

// log sends one line. A receiver that does not listen yet loses it, as with any syslog over UDP.
func (b building) log(format string, args ...any) {
	_, _ = fmt.Fprintf(b.syslog, format, append([]any{time.Now().Format(time.Stamp)}, args...)...)
}

func (d *incidentRunner) start(ctx context.Context, i incident) error {
	b, path := d.buildings[i.node], model.MustPath(i.path)
	b.log(i.syslog)
	if i.function != "" {
		_, err := b.client.call(ctx, path, i.function, map[string]string{"for": i.lasts.String()})
		return err
	}
	outage, err := b.client.call(ctx, path, "rehearse", map[string]string{"what": "block=both", "for": i.lasts.String()})
	// An injected outage ends 8 s after it was last extended.
	const extendEvery = 3 * time.Second
	for left := i.lasts; err == nil && left > 2*extendEvery; left -= extendEvery {
		sleep(ctx, extendEvery)
		_, err = b.client.call(ctx, path, "extend_rehearsal", map[string]string{"id": outage["id"]})
	}
	return err
}
