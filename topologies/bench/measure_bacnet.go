package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"strconv"
	"sync/atomic"
	"time"

	"banyan/internal/bacnet/simulated"
	"banyan/internal/bacnet/wire"
	"banyan/proto/apiv1"
)

// Sizes of BACNET.
const (
	controllers       = 200
	controllerObjects = 100
)

// controllerMix is a tenth of a controller's objects.
var controllerMix = []wire.Type{
	wire.AnalogInput, wire.AnalogInput, wire.AnalogInput, wire.AnalogInput, wire.AnalogOutput,
	wire.AnalogValue, wire.AnalogValue, wire.BinaryInput, wire.BinaryOutput, wire.MultiStateValue,
}

// campus is one run: a node with default settings, and simulated controllers in this process.
type campus struct {
	size    int
	cov     bool
	devices []*simulated.Device
	values  atomic.Int64 // present values that were read, and notifications that were confirmed

	ready          time.Duration
	perSecond      float64
	cpuShare       float64
	resident, peak int64
}

type bacnetResult []*campus

func measureBACnet(ctx context.Context, o *options) (bacnetResult, error) {
	r := bacnetResult{{size: controllers / 10}, {size: controllers}, {size: controllers / 10, cov: true}, {size: controllers, cov: true}}
	for _, c := range r {
		if err := inDirectory(func(dir string) error { return c.run(ctx, dir, o) }); err != nil {
			return nil, err
		}
	}
	return r, nil
}

func (c *campus) run(ctx context.Context, dir string, o *options) error {
	var edits []*apiv1.Edit
	for i := range c.size {
		conn, err := net.ListenPacket("udp4", "127.0.0.1:0")
		if err != nil {
			return err
		}
		defer conn.Close()
		go simulated.Server{Direct: c.addController()}.Serve(conn)

		settings := map[string]string{"address": conn.LocalAddr().String(), "instance": strconv.Itoa(i), "cov": strconv.FormatBool(c.cov)}
		edits = append(edits, createEdit(fmt.Sprint("/devices/c", i), "bacnet", settings))
	}

	n, err := startNode(ctx, dir, "building", o.profile)
	if err != nil {
		return err
	}
	defer n.stop()

	began := time.Now()
	if _, err := n.trees.Apply(ctx, &apiv1.ApplyRequest{Edits: edits}); err != nil {
		return err
	}
	if err := c.awaitAll(ctx, n); err != nil {
		return err
	}
	c.ready = time.Since(began)

	if err := c.vary(ctx, 20*time.Second); err != nil { // history takes up the new series
		return err
	}
	return c.measure(ctx, n, 60*o.lasts) // by default, one renewal of each subscription
}

func (c *campus) addController() *simulated.Device {
	d := simulated.NewDevice(uint32(len(c.devices)), "Controller", simulated.Options{})
	for i := range controllerObjects {
		d.Add(controllerMix[i%len(controllerMix)].Instance(uint32(i)), fmt.Sprint("Point ", i))
	}

	d.SetHook(func(r simulated.Request, execute func() *wire.APDU) *wire.APDU {
		if r.Type == wire.SimpleAck {
			c.values.Add(1)
		}
		for _, wanted := range r.Args {
			if first, _ := wanted.List.At(0).Unsigned(); first == uint64(wire.PresentValue) {
				c.values.Add(1)
			}
		}
		return execute()
	})
	c.devices = append(c.devices, d)
	return d
}

// awaitAll returns when all objects are updated in the intended way.
func (c *campus) awaitAll(ctx context.Context, n *node) error {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Minute)
	defer cancel()
	for i := 0; i < c.size; {
		address := fmt.Sprintf("/devices/c%d:%s", i, c.mode())
		reading, err := n.trees.Get(ctx, &apiv1.GetRequest{Address: address})
		if err != nil {
			return fmt.Errorf("waiting for %s: %w", address, err)
		}

		if reading.GetValue().GetStringValue() == strconv.Itoa(controllerObjects) && reading.GetQuality() == "good" {
			i++
		} else {
			time.Sleep(100 * time.Millisecond)
		}
	}
	return nil
}

func (c *campus) mode() string {
	if c.cov {
		return "subscribed"
	}
	return "polled"
}

// vary changes one analog input of each controller a second.
func (c *campus) vary(ctx context.Context, duration time.Duration) error {
	ticker := time.NewTicker(time.Second / time.Duration(c.size))
	defer ticker.Stop()
	for i, end := 0, time.Now().Add(duration); ctx.Err() == nil && (<-ticker.C).Before(end); i++ {
		sensor := wire.AnalogInput.Instance(10*rand.Uint32N(controllerObjects/10) + rand.Uint32N(4))
		c.devices[i%c.size].Set(sensor, wire.PresentValue, wire.Real(float32(150+rand.IntN(100))/10))
	}
	return ctx.Err()
}

func (c *campus) measure(ctx context.Context, n *node, duration time.Duration) error {
	before, err := cpu(n.pid())
	if err != nil {
		return err
	}
	c.values.Store(0)
	if err := c.vary(ctx, duration); err != nil {
		return err
	}

	after, err := cpu(n.pid())
	if err != nil {
		return err
	}
	c.perSecond = float64(c.values.Load()) / duration.Seconds()
	c.cpuShare = (after - before).Seconds() / duration.Seconds()
	if c.resident, c.peak, err = memory(n.pid()); err != nil {
		return err
	}
	return c.awaitAll(ctx, n)
}

func (r bacnetResult) report() {
	for _, c := range r {
		fmt.Printf("BACNET %d devices of %d objects, all %s after %.0f s: %.0f values/s, %.1f %% of a CPU, %.1f us a value, %d MiB (peak %d)\n",
			c.size, controllerObjects, c.mode(), c.ready.Seconds(), c.perSecond, 100*c.cpuShare, 1e6*c.cpuShare/c.perSecond, c.resident>>20, c.peak>>20)
	}
}
