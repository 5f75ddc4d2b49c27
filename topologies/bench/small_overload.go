package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"banyan/proto/apiv1"
	"banyan/topologies/internal/refsite"
)

// How SMALL overloads a probe.
const (
	surplusSwitches  = 100
	switchesAtATime  = 5
	addSwitchesEvery = 30 * time.Second
	// recoverWithin is how long the probe may take to be killed or to report the kill. It is also
	// how long the probe must then run without the surplus switches.
	recoverWithin = time.Minute
)

// overload records the alerts that HQ receives from a probe with more switches than fit in memory.
type overload struct {
	added, warnedAt int // switches
	warned, killed  time.Time
	warning, notice string // the messages of node-memory-low and node-out-of-memory
	noticed         time.Duration
	recovered       bool
}

// measure adds some switches at a time until the probe is killed. It then starts it again, and
// removes them.
func (o *overload) measure(ctx context.Context, p *smallProbe, batchSize int) error {
	site, err := refsite.Start(refsite.Config{Switches: surplusSwitches})
	if err != nil {
		return err
	}
	defer site.Close()

	var additions, removals []*apiv1.Edit
	for _, d := range site.Devices()[:surplusSwitches] { // the switches come first
		path := "/devices/surplus-" + d.Name
		additions = append(additions, createEdit(path, "snmp", map[string]string{"address": d.Address()}))
		removals = append(removals, &apiv1.Edit{Path: path, Operation: &apiv1.Edit_Remove{Remove: &apiv1.RemoveEdit{Below: true}}})
	}
	if err := o.fill(ctx, p, additions, batchSize); err != nil {
		return err
	}

	p.edge().kill() // to wait for it
	if err := o.awaitNotice(ctx, p); err != nil {
		return err
	}
	if _, err := p.edge().trees.Apply(ctx, &apiv1.ApplyRequest{Edits: removals[:o.added]}); err != nil {
		return fmt.Errorf("removing the surplus: %w", err)
	}

	err = pause(ctx, recoverWithin)
	o.recovered = !p.limit.hasEnded()
	return err
}

// fill returns when the probe has been killed.
func (o *overload) fill(ctx context.Context, p *smallProbe, additions []*apiv1.Edit, batchSize int) error {
	for edits := range slices.Chunk(additions, batchSize) {
		if p.limit.hasEnded() {
			break
		}
		if _, err := p.edge().trees.Apply(ctx, &apiv1.ApplyRequest{Edits: edits}); err != nil {
			return err
		}
		o.added += len(edits)
		if err := o.watch(ctx, p, addSwitchesEvery); err != nil {
			return err
		}
	}

	if err := o.watch(ctx, p, recoverWithin); err != nil {
		return err
	}
	if !p.limit.hasEnded() || p.limit.killed.IsZero() {
		return fmt.Errorf("%d more switches have not brought the probe to its limit", o.added)
	}
	o.killed = p.limit.killed
	return nil
}

// watch notes when HQ first has the warning. It returns early if the probe ends.
func (o *overload) watch(ctx context.Context, p *smallProbe, duration time.Duration) (err error) {
	for began := time.Now(); time.Since(began) < duration && !p.limit.hasEnded(); time.Sleep(200 * time.Millisecond) {
		if o.warning != "" {
			continue
		}
		if o.warning, err = p.alertAtHQ(ctx, "node-memory-low"); err != nil {
			return err
		}
		o.warned, o.warnedAt = time.Now(), o.added
	}
	return nil
}

func (o *overload) awaitNotice(ctx context.Context, p *smallProbe) (err error) {
	began := time.Now()
	if err := p.startAgain(); err != nil {
		return err
	}

	for ; o.notice == ""; time.Sleep(200 * time.Millisecond) {
		if p.limit.hasEnded() || time.Since(began) > recoverWithin {
			return errors.New("the probe was started again, and HQ has not learnt of the kill")
		}
		if o.notice, err = p.alertAtHQ(ctx, "node-out-of-memory"); err != nil {
			return err
		}
		o.noticed = time.Since(began)
	}
	return nil
}

func (o *overload) report(how string) {
	if o.warning == "" || o.warned.After(o.killed) {
		fmt.Printf("SMALL %s: killed after %d, before HQ had a warning: %s\n", how, o.added, verdictOf(false))
	} else {
		fmt.Printf("SMALL %s: HQ had %q after %d, %.1f s before the kill after %d: %s\n",
			how, o.warning, o.warnedAt, o.killed.Sub(o.warned).Seconds(), o.added, verdictOf(true))
	}
	fmt.Printf("SMALL %s: HQ had %q %.1f s after the next start; the probe runs on without those switches: %s\n",
		how, o.notice, o.noticed.Seconds(), verdictOf(o.recovered))
}
