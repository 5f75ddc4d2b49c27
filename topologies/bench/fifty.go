package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"runtime/pprof"
	"time"

	"banyan/model"
	"banyan/peering"
	"banyan/pki"
	"banyan/proto"
	"banyan/topologies"
	"banyan/tree"
	"banyan/tree/subscription"

	"github.com/hashicorp/go-hclog"
)

// The provider's load: 10,000 variables, each updated 40 times a second, a tenth of a device at a
// time.
const (
	sharedContexts  = 100
	sharedVariables = 100
	sharedBatch     = 2000
	sharedEvery     = 5 * time.Millisecond
	sharedWarm      = 2 * time.Second
	sharedOnce      = 2   // one consumer is measured this many times longer than fifty, as it yields fewer profile samples
	profileRate     = 250 // samples a second; at 100, one consumer yields too few
)

func consumerDir(dir string, number int) string {
	return filepath.Join(dir, fmt.Sprintf("consumer-%02d", number))
}

func providerDir(dir string) string { return filepath.Join(dir, "sharer") }

// providerReport is the provider process's final report.
type providerReport struct {
	Own     time.Duration // CPU time, excluding transport
	Carried time.Duration // CPU time of the transport
	Samples uint64        // published meanwhile
	All     uint64        // including the warm-up
}

// runProvider runs a minimal provider that exports everything: a hub, a tree and a publisher, so that
// nothing else is measured. It profiles itself under a steady load.
func runProvider(dir string, consumers int, duration time.Duration, profile string) error {
	authority, err := pki.Load(providerDir(dir))
	if err != nil {
		return err
	}
	leaf, err := authority.LinkLeaf(pki.LeafConfig{})
	if err != nil {
		return err
	}
	epoch := model.Epoch{Ordinal: 1, Random: 1}
	t := tree.New(tree.Config{FirstChange: 1})
	slots, err := sharedContent(t, authority.ID(), epoch)
	if err != nil {
		return err
	}
	known := topologies.Known{}
	view := subscription.NewView(t, model.Root, topologies.Everything{})
	var links []peering.LinkConfig
	for i := range consumers {
		root, err := pki.Look(consumerDir(dir, i))
		if err != nil {
			return err
		}
		id := pki.Fingerprint(root)
		known[id] = root
		name := fmt.Sprintf("consumer-%02d", i)
		links = append(links, peering.LinkConfig{Name: name, Peer: id, Role: pki.RoleProvider, Exports: []peering.Export{{Name: "all", View: view}}})
	}
	hub := peering.NewHub(peering.HubConfig{
		Self: tree.Hop{Node: authority.ID(), Name: "sharer"}, Epoch: epoch, Chain: model.Chain{{Epoch: epoch, First: 1}}, Tree: t,
		Certificate: leaf.Current, Pins: known, Logger: hclog.New(&hclog.LoggerOptions{Level: hclog.Warn, Output: os.Stderr}),
	})
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	go func() { _ = hub.Run(ctx, listener) }()
	hub.Reconcile(links)
	fmt.Println(listener.Addr())
	if err := awaitAllUp(hub, links); err != nil {
		return err
	}
	warm := publishShared(t, slots, sharedWarm)
	result, err := profileShared(t, slots, duration, profile)
	if err != nil {
		return err
	}
	time.Sleep(sharedWarm / 2) // let samples in flight arrive
	if err := awaitAllUp(hub, links); err != nil {
		return err
	}
	result.All = warm + result.Samples
	if err := json.NewEncoder(os.Stdout).Encode(result); err != nil {
		return err
	}
	waitForEnd() // consumers are stopped first, or they would complain that the node is gone
	return nil
}

// profileShared publishes while a CPU profile is recorded.
func profileShared(t *tree.Tree, slots []tree.Slot, duration time.Duration, profile string) (providerReport, error) {
	var zipped bytes.Buffer
	runtime.SetCPUProfileRate(profileRate) // StartCPUProfile warns that it cannot change the rate, and keeps this one
	if err := pprof.StartCPUProfile(&zipped); err != nil {
		return providerReport{}, err
	}
	before, err := cpuOf(os.Getpid())
	if err != nil {
		return providerReport{}, err
	}
	samples := publishShared(t, slots, duration)
	after, err := cpuOf(os.Getpid())
	pprof.StopCPUProfile()
	if err != nil {
		return providerReport{}, err
	}
	if profile != "" {
		if err := os.WriteFile(profile, zipped.Bytes(), 0o600); err != nil {
			return providerReport{}, err
		}
	}
	s, err := readProfile(zipped.Bytes())
	if err != nil {
		return providerReport{}, err
	}
	all := s.sum(func([]string) bool { return true })
	carried := s.sum(isTransport)
	used := after - before // the kernel gives the total, and the profile its distribution
	own := time.Duration(float64(used) * float64(all-carried) / float64(max(1, all)))
	return providerReport{Own: own, Carried: used - own, Samples: samples}, nil
}

// sharedContent creates the provider's variables, and returns their slots.
func sharedContent(t *tree.Tree, node model.NodeID, epoch model.Epoch) ([]tree.Slot, error) {
	wide := model.Schema{Kind: "wide"}
	for i := range sharedVariables {
		wide.Variables = append(wide.Variables, model.Variable{Name: fmt.Sprintf("v%02d", i), Type: model.TypeFloat64})
	}
	schema, err := proto.NewSchema(wide)
	if err != nil {
		return nil, err
	}
	var slots []tree.Slot
	for i := range sharedContexts {
		puts := []tree.Put{{
			ID:   model.ContextID{Node: node, Epoch: epoch, Number: uint64(i + 1)},
			Path: model.MustPath(fmt.Sprintf("/d%03d", i)), Schema: schema, Version: model.Version{Epoch: epoch, Number: 1},
		}}
		t.Apply(puts, nil)
		for v := range sharedVariables {
			slots = append(slots, puts[0].Slots.First+tree.Slot(v))
		}
	}
	return slots, nil
}

// publishShared publishes at a steady rate, and returns the number of samples.
func publishShared(t *tree.Tree, slots []tree.Slot, duration time.Duration) (samples uint64) {
	var batch tree.Batch
	began, next := time.Now(), 0
	for due := began; ; {
		due = due.Add(sharedEvery/2 + rand.N(sharedEvery)) // random, so that the profiler does not sample in step with the load
		time.Sleep(time.Until(due))
		now := time.Now()
		if now.Sub(began) >= duration {
			return samples
		}
		batch.Reset()
		source := model.TimeOf(now)
		for range sharedBatch {
			batch.Slots = append(batch.Slots, slots[next])
			batch.Bits = append(batch.Bits, math.Float64bits(float64(samples)))
			batch.Source = append(batch.Source, source)
			next++
			if next == len(slots) {
				next = 0
			}
			samples++
		}
		t.Publish(&batch)
	}
}

// awaitAllUp waits until every consumer is connected.
func awaitAllUp(hub *peering.Hub, links []peering.LinkConfig) error {
	for began := time.Now(); ; time.Sleep(20 * time.Millisecond) {
		up := 0
		for i := range links {
			if status, there := hub.Status(links[i].Name); there && status.State == peering.StateUp {
				up++
			}
		}
		if up == len(links) {
			return nil
		}
		if time.Since(began) > 30*time.Second {
			return fmt.Errorf("%d of %d consumers are linked", up, len(links))
		}
	}
}
