package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"banyan/internal/bacnet/simulated"
	"banyan/internal/bacnet/wire"
	"banyan/proto/apiv1"
)

// Sizes of TRUNK.
const (
	trunkControllers = 30
	trunkBaud        = 76800
	trunkLasts       = 11 * time.Minute // the start, and two renewals of each subscription
	trunkMaxRatio    = 3
)

// trunkResult is one run: a node with default settings, and a simulated MS/TP line in this process.
type trunkResult struct {
	router      string
	controllers []*simulated.Device

	idle, busy    []time.Duration // of commands
	described     time.Duration
	stale         map[int]bool // controllers that have had a stale value
	subscriptions int
}

func measureTrunk(ctx context.Context, o *options) (*trunkResult, error) {
	conn, err := net.ListenPacket("udp4", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	defer conn.Close()

	r := &trunkResult{router: conn.LocalAddr().String(), stale: map[int]bool{}}
	routed := map[wire.Station]*simulated.Device{}
	line := simulated.SerialLine(trunkBaud)
	for i := range trunkControllers {
		d := simulated.NewDevice(uint32(i), "Room", simulated.Options{MaxAPDU: 480, NoSegmentation: true})
		for n := range uint32(controllerObjects) {
			d.Add(wire.AnalogValue.Instance(n), fmt.Sprint("Point ", n), simulated.Commandable(wire.Real(20)))
		}
		d.SetHook(line)
		r.controllers = append(r.controllers, d)
		routed[wire.Station{Network: 5, MAC: string([]byte{byte(i)})}] = d
	}
	go simulated.Server{Routed: routed}.Serve(conn)

	return r, inDirectory(func(dir string) error {
		n, err := startNode(ctx, dir, "building", o.profile)
		if err != nil {
			return err
		}
		defer n.stop()
		if err := r.measureIdle(ctx, n); err != nil {
			return err
		}
		return r.measureBusy(ctx, n)
	})
}

func (r *trunkResult) create(ctx context.Context, n *node, from, to int) error {
	var edits []*apiv1.Edit
	for i := from; i < to; i++ {
		settings := map[string]string{"address": r.router, "instance": strconv.Itoa(i), "network": "5", "mac": strconv.Itoa(i)}
		edits = append(edits, createEdit(fmt.Sprint("/devices/c", i), "bacnet", settings))
	}
	_, err := n.trees.Apply(ctx, &apiv1.ApplyRequest{Edits: edits})
	return err
}

func (r *trunkResult) measureIdle(ctx context.Context, n *node) error {
	if err := r.create(ctx, n, 0, 1); err != nil {
		return err
	}
	if err := (&campus{size: 1, cov: true}).awaitAll(ctx, n); err != nil {
		return err
	}
	for range 15 {
		time.Sleep(time.Second)
		if err := timeSetpoint(ctx, n, &r.idle); err != nil {
			return err
		}
	}
	return nil
}

func (r *trunkResult) measureBusy(ctx context.Context, n *node) error {
	if err := r.create(ctx, n, 1, trunkControllers); err != nil {
		return err
	}
	for began := time.Now(); time.Since(began) < trunkLasts; {
		r.vary(10 * time.Second)
		if err := timeSetpoint(ctx, n, &r.busy); err != nil {
			return err
		}

		complete, err := r.inspect(ctx, n)
		if err != nil {
			return err
		}
		if complete && r.described == 0 {
			r.described = time.Since(began)
		}
	}

	for _, d := range r.controllers {
		r.subscriptions += d.Subscriptions()
	}
	return nil
}

// vary changes one value of each controller a second.
func (r *trunkResult) vary(duration time.Duration) {
	for range duration / time.Second {
		for _, d := range r.controllers {
			d.Set(wire.AnalogValue.Instance(1+rand.Uint32N(controllerObjects-1)), wire.RelinquishDefault, wire.Real(rand.Float32()))
			time.Sleep(time.Second / trunkControllers)
		}
	}
}

// inspect reports whether all objects are described. It misses no stale value, because a device
// warns of one for two minutes.
func (r *trunkResult) inspect(ctx context.Context, n *node) (complete bool, err error) {
	complete = true
	for i := range trunkControllers {
		warning, err := n.trees.Get(ctx, &apiv1.GetRequest{Address: fmt.Sprintf("/devices/c%d:warning", i)})
		if err != nil {
			return false, err
		}
		if strings.Contains(warning.GetValue().GetStringValue(), "stale") || warning.GetQuality() == "bad" {
			r.stale[i] = true
		}

		pending, err := n.trees.Get(ctx, &apiv1.GetRequest{Address: fmt.Sprintf("/devices/c%d:pending_objects", i)})
		if err != nil {
			return false, err
		}
		complete = complete && pending.GetValue().GetStringValue() == "0"
	}
	return complete, nil
}

func timeSetpoint(ctx context.Context, n *node, times *[]time.Duration) error {
	began := time.Now()
	_, err := n.trees.Set(ctx, &apiv1.SetRequest{Address: "/devices/c0/analog-value-0:value", Text: strconv.Itoa(len(*times))})
	*times = append(*times, time.Since(began).Round(time.Millisecond))
	return err
}

func (r *trunkResult) report() {
	slices.Sort(r.idle)
	slices.Sort(r.busy)
	idle := r.idle[len(r.idle)/2]
	busy := r.busy[len(r.busy)/2]
	slowest := slices.Max(r.busy)
	fmt.Printf("TRUNK a command takes %s on the idle trunk; on the full one %s (%.2f times), and the slowest of %d %s (%.2f times; target %d)\n",
		idle, busy, busy.Seconds()/idle.Seconds(), len(r.busy), slowest, slowest.Seconds()/idle.Seconds(), trunkMaxRatio)
	fmt.Printf("TRUNK %d of %d controllers had a stale value (target 0); all described after %.0f s; %d subscriptions\n",
		len(r.stale), trunkControllers, r.described.Seconds(), r.subscriptions)
}
