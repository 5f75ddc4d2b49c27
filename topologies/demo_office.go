package topologies

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"banyan/model"
	"banyan/server"
	"banyan/topologies/internal/refbuilding"
	"banyan/topologies/internal/refsite"
)

// officeNode is the node of the demo city that monitors an office network over SNMP, and its
// building over BACnet.
const officeNode = "paris"

// officeFaults happen one after the other, again and again.
var officeFaults = []struct {
	device string
	fault  refsite.Fault
}{{"access-002", refsite.FanFailed}, {"ups-01", refsite.OnBattery}, {"access-001", refsite.PortDown}}

// An office fault comes after a quiet time, and lasts long enough for its check to raise an alert.
const officeQuiet, officeFaultLasts = 30 * time.Second, 70 * time.Second

// openOffice starts the agents of a small site and the controllers of a building, adds them to the
// office's node, and starts the faults. stop removes the devices again, since their agents end with the
// demo.
func openOffice(ctx context.Context, n *Network) (stop func(), err error) {
	site, err := refsite.Start(refsite.Config{Switches: refsite.Office})
	if err != nil {
		return nil, err
	}
	bldg, err := refbuilding.Start(0)
	if err != nil {
		site.Close()
		return nil, err
	}
	client, err := n.Client(ctx, officeNode, server.AdminName)
	if err != nil {
		bldg.Close()
		site.Close()
		return nil, err
	}

	devices := officeDevices(site, bldg)
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	stop = func() {
		cancel()
		running.Wait()
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 2*time.Second)
		defer cancel()
		for _, d := range devices {
			_ = client.remove(ctx, d.path) // the next demo in this directory adopts what is left
		}
		client.Close()
		bldg.Close()
		site.Close()
	}
	if err := addOffice(ctx, client, devices); err != nil {
		stop()
		return nil, err
	}
	running.Go(func() {
		if err := injectOfficeFaults(ctx, site); err != nil {
			n.progressf("the faults at %s have stopped: %v", officeNode, err)
		}
	})
	return stop, nil
}

func officeDevices(site *refsite.Site, bldg *refbuilding.Building) (devices []demoContext) {
	for _, d := range site.Devices() {
		settings := map[string]model.Value{"address": model.String(d.Address())}
		devices = append(devices, demoContext{model.MustPath("/devices/" + d.Name), "snmp", d.Name, settings})
	}
	for _, c := range bldg.Controllers {
		devices = append(devices, controllerContext(c))
	}
	return devices
}

func addOffice(ctx context.Context, client *Client, devices []demoContext) error {
	for _, d := range devices {
		err := client.create(ctx, d.path, d.kind, d.label, d.settings)
		if model.KindOf(err) == model.KindExists {
			err = client.set(ctx, d.path, "address", d.settings["address"])
		}
		if err != nil {
			return fmt.Errorf("%s: %w", officeNode, err)
		}
	}
	return nil
}

func injectOfficeFaults(ctx context.Context, site *refsite.Site) (err error) {
	for i := 0; err == nil && ctx.Err() == nil; i++ {
		f := officeFaults[i%len(officeFaults)]
		sleep(ctx, officeQuiet)
		err = site.Inject(f.device, f.fault)
		sleep(ctx, officeFaultLasts)
		err = errors.Join(err, site.Repair(f.device, f.fault))
	}
	return err
}
