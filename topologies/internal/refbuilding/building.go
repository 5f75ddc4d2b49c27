// Package refbuilding simulates the BACnet controllers of a small building on loopback: an air handler,
// three rooms behind a router, and doors. It owns their objects and physics. The protocol is in
// internal/bacnet/simulated, and nothing here knows about nodes.
package refbuilding

import (
	"fmt"
	"net"
	"net/netip"
	"sync"
	"time"

	"banyan/internal/bacnet/simulated"
	"banyan/internal/bacnet/wire"
)

// The systems that controllers belong to.
const (
	HVAC   = "hvac"
	Access = "access"
)

// roomNetwork is the number of the MS/TP network behind the router.
const roomNetwork = 2

// Controller says how to reach one device.
type Controller struct {
	Name, Label, System string
	Instance            uint32
	Address             string // its own, or its router's
}

// Building is a running simulation.
type Building struct {
	Controllers []Controller

	conns   []net.PacketConn
	closed  chan struct{}
	running sync.WaitGroup
}

// Start serves the air handler at 127.3.0.1, the router at 127.3.0.2 and the doors at 127.3.0.3. With
// port 0, each takes a free one. The caller must call Close.
func Start(port uint16) (*Building, error) {
	return StartOn(port, func(at netip.AddrPort) (net.PacketConn, error) {
		return net.ListenUDP("udp4", net.UDPAddrFromAddrPort(at))
	})
}

// StartOn is Start with another network, such as one in memory.
func StartOn(port uint16, listen func(netip.AddrPort) (net.PacketConn, error)) (*Building, error) {
	b := &Building{closed: make(chan struct{})}
	for host := range byte(3) {
		at := netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 3, 0, host + 1}), port)
		conn, err := listen(at)
		if err != nil {
			b.Close()
			return nil, fmt.Errorf("starting the simulated building: %w", err)
		}
		b.conns = append(b.conns, conn)
	}

	e := newEquipment(time.Now())
	routed := map[wire.Station]*simulated.Device{}
	b.addController("ahu1", HVAC, e.air.controller, b.conns[0])
	for i, r := range e.rooms {
		routed[wire.Station{Network: roomNetwork, MAC: string([]byte{byte(i + 1)})}] = r.Device
		b.addController(fmt.Sprint("room-", r.number), HVAC, r.controller, b.conns[1])
	}
	b.addController("doors", Access, e.doors.controller, b.conns[2])

	for i, server := range []simulated.Server{{Direct: e.air.Device}, {Routed: routed}, {Direct: e.doors.Device}} {
		b.running.Go(func() { server.Serve(b.conns[i]) })
	}
	b.running.Go(func() { e.run(b.closed) })
	return b, nil
}

func (b *Building) addController(name, system string, c controller, conn net.PacketConn) {
	label, _ := c.Get(c.ID(), wire.ObjectName).At(0).Text()
	b.Controllers = append(b.Controllers, Controller{name, label, system, c.ID().Instance(), conn.LocalAddr().String()})
}

// Close stops the simulation and waits for it to end.
func (b *Building) Close() {
	close(b.closed)
	for _, conn := range b.conns {
		_ = conn.Close() // nothing is buffered
	}
	b.running.Wait()
}

// equipment advances in steps of a second. It reacts faster than real equipment, so that a user sees
// what a command does.
type equipment struct {
	air   *airHandler
	rooms []*room
	doors doors
	age   time.Duration
}

func newEquipment(now time.Time) *equipment {
	e := &equipment{air: newAirHandler(), rooms: newRooms(), doors: newDoors()}
	e.step(now)
	return e
}

func (e *equipment) run(stop <-chan struct{}) {
	ticks := time.Tick(time.Second)
	for {
		select {
		case <-stop:
			return
		case now := <-ticks:
			e.step(now)
		}
	}
}

func (e *equipment) step(now time.Time) {
	var indoors float64
	for _, r := range e.rooms {
		r.step(e.air, e.age)
		indoors += r.temperature / float64(len(e.rooms))
	}

	e.air.step(now, e.age, indoors)
	e.doors.step(e.age)
	e.age += time.Second
}
