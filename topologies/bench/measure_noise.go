package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"banyan/proto/apiv1"
	"banyan/topologies"
)

// R3: the effect of an abusive peer on a well-behaved one. The well-behaved peer and the watcher
// share one CPU; the node under test and the abusive peer share another.
const (
	noiseRounds   = 10
	noiseRate     = 1000 // updates a second
	noiseWindow   = time.Second
	noiseSettle   = 200 * time.Millisecond
	noiseLoad     = 1000   // variables
	allowedP99    = 10_000 // microseconds
	observerCPU   = 0
	victimCPU     = 1
	consumersView = "/**"
)

// noises are the most expensive malicious messages of a linked node, and attacks by other clients, in
// order. Each abusive node joins afresh, since one that violated the protocol is ignored for a while.
var noises = []topologies.Noise{
	{Name: "samples as fast as they go", Role: "provider"},
	{Name: "long texts as samples", Role: "provider"},
	{Name: "kinds without end", Role: "provider"},
	{Name: "requests at once", Role: "consumer"},
	{Name: "questions at once", Role: "consumer"},
	{Name: "interest that changes", Role: "consumer"},
	{Name: "comparison without end", Role: "consumer"},
	{Name: "never reads", Role: "consumer"},
	{Name: "packed request", Role: "consumer"},
	{Name: "connections without end", Role: "consumer"},
	{Name: "stranger at links: handshakes"},
	{Name: "stranger at api: handshakes"},
	{Name: "stranger at api: rapid reset"},
	{Name: "person at api: rapid reset"},
}

// controls are aimed at a decoy: another node on the same CPU, at a lower priority than the node
// under test. No program can isolate load better than that, so their effect is due to the machine.
var controls = []topologies.Noise{
	{Name: "samples as fast as they go", Role: "provider"},
	{Name: "stranger at api: handshakes"},
}

// noiseEffect is the result for one noise. Without a name, it compares two quiet runs.
type noiseEffect struct {
	noise         *topologies.Noise
	control       bool      // aimed at the decoy
	without, with []float64 // p99 of each round, microseconds
	missed, skips uint64    // updates during the noise that were missed, and reported as skipped
	cores         float64   // CPU use of the node under test during the noise
	times         int
	lastError     string
}

func (f *noiseEffect) name() string {
	name := f.noise.Name
	if f.noise.Role != "" {
		name = f.noise.Role + ": " + name
	}
	if f.control {
		name = "at a decoy, " + name
	}
	return name
}

// loss is the relative increase of the median p99 during the noise.
func (f *noiseEffect) loss() float64 { return median(f.with)/median(f.without) - 1 }

// spread is by how much the medians of two equal halves differ.
func (f *noiseEffect) spread() float64 {
	without, with := median(f.without), median(f.with)
	return max(without, with)/min(without, with) - 1
}

// noiseScene is the node under test, a peer that publishes, a watcher, and the sources of noise.
type noiseScene struct {
	dir                   string
	chain                 *chain
	decoy                 *node
	gauge                 gauge
	hostileNode, attacker *process // that make noise
	window                time.Duration
	joined                int
}

func measureNoise(ctx context.Context, o *options) (all noiseEffects, err error) {
	err = inDirectory(func(dir string) error {
		s, err := startNoise(ctx, dir, o)
		if err != nil {
			return err
		}
		defer s.stop()
		silence := &noiseEffect{}
		if err := s.rounds(ctx, silence); err != nil {
			return err
		}
		all = append(all, silence)
		for i, noise := range slices.Concat(controls, noises) {
			f := &noiseEffect{noise: &noise, control: i < len(controls)}
			if !strings.Contains(f.name(), o.name) {
				continue
			}
			if err := s.rounds(ctx, f); err != nil {
				return fmt.Errorf("%s: %w", f.name(), err)
			}
			all = append(all, f)
			fmt.Fprintf(os.Stderr, "  %s\n", f.line())
		}
		if len(all) == 1 {
			return fmt.Errorf("there is no noise whose name has %q in it", o.name)
		}
		return nil
	})
	return all, err
}

// startNoise starts the scene, in which the well-behaved peer publishes continuously.
func startNoise(ctx context.Context, dir string, o *options) (s *noiseScene, err error) {
	s = &noiseScene{dir: dir, window: noiseWindow, chain: &chain{}}
	started := s
	defer func() {
		if err != nil {
			started.stop()
		}
	}()
	for _, at := range []struct {
		name string
		cpu  int
	}{{"edge", observerCPU}, {"victim", victimCPU}} {
		n, err := startNodeAt(ctx, placement{cpu: at.cpu, realTime: at.cpu == victimCPU}, dir, at.name, o.profile)
		if err != nil {
			return nil, err
		}
		s.chain.nodes = append(s.chain.nodes, n)
	}
	if err := s.chain.link(ctx, noiseLoad, loadGroup); err != nil {
		return nil, err
	}
	if s.decoy, err = startNodeAt(ctx, placement{cpu: victimCPU}, dir, "decoy", ""); err != nil {
		return nil, err
	}
	for _, n := range []*node{s.chain.centre(), s.decoy} {
		if _, err := n.trees.Set(ctx, &apiv1.SetRequest{Address: "/system:log_level", Text: "error"}); err != nil { // each noise is a warning
			return nil, err
		}
	}
	if s.gauge, err = startGauge(s.chain, placement{cpu: observerCPU}); err != nil {
		return nil, err
	}
	if s.hostileNode, err = startGenerator(dir, "hostile"); err != nil {
		return nil, err
	}
	if s.attacker, err = startGenerator(dir, "siege"); err != nil {
		return nil, err
	}
	_, err = s.chain.edge().trees.Set(ctx, &apiv1.SetRequest{Address: loadDevice + ":rate", Text: fmt.Sprint(noiseRate)})
	return s, err
}

// startGenerator builds and starts the load generator of a package, on the CPU of the node under test.
func startGenerator(dir, pkg string) (*process, error) {
	program := filepath.Join(dir, pkg)
	build := exec.Command("go", "build", "-o", program, "banyan/topologies/"+pkg+"/noise")
	build.Stderr = os.Stderr
	if err := build.Run(); err != nil {
		return nil, fmt.Errorf("building what makes noise, which needs the sources around: %w", err)
	}
	p, err := startProgram(os.Stderr, program)
	if err != nil {
		return nil, err
	}
	return p, placement{cpu: victimCPU}.applyTo(p.pid())
}

func (s *noiseScene) stop() {
	for _, p := range []*process{s.hostileNode, s.attacker, s.gauge.process} {
		if p != nil {
			p.stop()
		}
	}
	if s.decoy != nil {
		s.decoy.stop()
	}
	s.chain.stop()
}

// rounds alternates measurements with and without the noise, swapping their order each round.
func (s *noiseScene) rounds(ctx context.Context, f *noiseEffect) error {
	if f.noise != nil {
		if err := s.invite(ctx, f); err != nil {
			return err
		}
	}
	for round := range noiseRounds {
		for half := range 2 {
			if noisily := (round+half)%2 == 1; noisily {
				if err := s.measureWithNoise(f); err != nil {
					return err
				}
				continue
			}
			seen, err := s.measureOnce()
			if err != nil {
				return err
			}
			f.without = append(f.without, seen.P99)
		}
	}
	return nil
}

// measureWithNoise measures one round while the noise is running.
func (s *noiseScene) measureWithNoise(f *noiseEffect) error {
	if f.noise != nil {
		line, err := json.Marshal(f.noise)
		if err != nil {
			return err
		}
		if _, err := s.command(f.noise, string(line)); err != nil {
			return err
		}
		f.noise.Token = "" // it has joined
	}
	before, err := cpu(s.chain.centre().pid())
	if err != nil {
		return err
	}
	began := time.Now()
	seen, err := s.measureOnce()
	if err != nil {
		return err
	}
	after, err := cpu(s.chain.centre().pid())
	if err != nil {
		return err
	}
	f.with = append(f.with, seen.P99)
	f.missed, f.skips = f.missed+seen.Missed, f.skips+seen.Conflated
	f.cores += (after - before).Seconds() / time.Since(began).Seconds() / noiseRounds
	if f.noise == nil {
		return nil
	}
	response, err := s.command(f.noise, "")
	f.times += response.Times
	if response.Last != "" {
		f.lastError = response.Last
	}
	return err
}

// measureOnce lets earlier activity settle, and then measures for a while.
func (s *noiseScene) measureOnce() (arrivalStats, error) {
	time.Sleep(noiseSettle)
	return s.gauge.measureFor(s.window)
}

// command sends a command to the source of a noise, and returns its results so far.
func (s *noiseScene) command(n *topologies.Noise, line string) (made topologies.NoiseMade, err error) {
	maker := s.attacker
	if n.Role != "" {
		maker = s.hostileNode
	}
	if err := maker.writeLine(line); err != nil {
		return made, err
	}
	return made, maker.readJSON(&made)
}

// invite has the node under test, or the decoy, invite the load generator.
func (s *noiseScene) invite(ctx context.Context, f *noiseEffect) error {
	victim, n := s.chain.centre(), f.noise
	if f.control {
		victim = s.decoy
	}
	n.API = victim.addresses.API
	n.Links = victim.addresses.Links
	n.Data = victim.dir
	if n.Role == "" {
		token, err := os.ReadFile(victim.dir + "/token")
		n.Session = strings.TrimSpace(string(token))
		return err
	}
	s.joined++
	name := fmt.Sprintf("noisy-%d", s.joined)
	terms := map[string]string{"name": name, "role": "provider", "right": "view", "paths": consumersView} // the inviter's role
	if n.Role == "provider" {
		terms = map[string]string{"name": name, "role": "consumer", "mount": "/" + name}
	}
	invitation, err := victim.call(ctx, "/links", "invite", terms)
	n.Token = invitation["token"]
	return err
}

// meetsTarget reports whether the quiet link lost nothing and stayed fast enough during the noise.
func (f *noiseEffect) meetsTarget() bool { return f.missed == 0 && median(f.with) <= allowedP99 }

// line describes the effect of one noise.
func (f *noiseEffect) line() string {
	text := fmt.Sprintf("%-48s p99 %6.0f us without, %6.0f us with: %+6.1f %%; victim %.2f processors, %d times, %d of %d updates not seen",
		f.name(), median(f.without), median(f.with), 100*f.loss(), f.cores, f.times, f.missed, noiseRounds*noiseRate)
	if f.lastError != "" {
		text += fmt.Sprintf("; it says %.60q", f.lastError)
	}
	if f.control {
		return text
	}
	return text + ": " + verdictOf(f.meetsTarget())
}

// noiseEffects is the quiet control, followed by each noise.
type noiseEffects []*noiseEffect

func (all noiseEffects) report() {
	silence := all[0]
	rounds := slices.Concat(silence.without, silence.with)
	fmt.Printf("R3  silence beside silence: median p99 over %d rounds %.0f and %.0f us, A-A spread %.1f %%; single rounds %.0f to %.0f us\n",
		noiseRounds, median(silence.without), median(silence.with), 100*silence.spread(), slices.Min(rounds), slices.Max(rounds))
	met := true
	for _, f := range all[1:] {
		fmt.Printf("R3  %s\n", f.line())
		met = met && (f.control || f.meetsTarget())
	}
	fmt.Printf("R3  all of them (target: no update lost, p99 at most %d ms): %s\n", allowedP99/1000, verdictOf(met))
}
