package main

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"banyan/proto/apiv1"
	"banyan/proto/apiv1/apiv1connect"

	"golang.org/x/sync/errgroup"
)

// probeAlerts is how many alerts the probes raise in a window, in turn.
const probeAlerts = 200

// triggerEdits creates a device whose setpoint raises an alert that has the value in its message.
func triggerEdits() []*apiv1.Edit {
	return []*apiv1.Edit{
		createEdit("/devices/trigger", "simulator", map[string]string{"poll_interval": "1h"}),
		createEdit("/alerts/trigger", "alert", map[string]string{
			"watch": "/devices/trigger:setpoint", "when": "value > 0", "message": "trigger {value}", "close_after": "0s",
		}),
	}
}

// alertDelays raises alerts at an even pace, and returns the sorted seconds from each request at
// a probe until a client of HQ has the alert. A slow alert does not hold back the next.
func (n *probeNetwork) alertDelays(ctx context.Context, duration time.Duration) ([]float64, error) {
	s, err := storeOf(n.hq)
	if err != nil {
		return nil, err
	}
	defer s.client.CloseIdleConnections()
	ctx, cancel := context.WithTimeout(ctx, duration+sitesTimeout)
	defer cancel()
	group, ctx := errgroup.WithContext(ctx)

	stream, err := apiv1connect.NewAlertServiceClient(s.client, s.url, bearerOf(s.token)).WatchAlerts(ctx, &apiv1.WatchAlertsRequest{})
	if err != nil {
		return nil, err
	}
	defer stream.Close()

	delays := make([]float64, probeAlerts)
	arrived := make([]chan struct{}, probeAlerts)
	turns := make([]chan struct{}, len(n.probes)) // a probe has one alert at a time
	for i := range turns {
		turns[i] = make(chan struct{}, 1)
	}
	for i := range arrived {
		arrived[i] = make(chan struct{})
		group.Go(func() error {
			if err := pause(ctx, duration*time.Duration(i)/probeAlerts); err != nil {
				return err
			}
			probe := i % len(n.probes)
			turns[probe] <- struct{}{}
			defer func() { <-turns[probe] }()

			delay, err := n.probes[probe].trigger(ctx, i, arrived[i])
			delays[i] = delay.Seconds()
			return err
		})
	}

	group.Go(func() error {
		for seen := map[int]bool{}; len(seen) < probeAlerts; {
			if !stream.Receive() {
				return fmt.Errorf("HQ has sent %d of %d alerts: %w", len(seen), probeAlerts, stream.Err())
			}
			for _, alert := range stream.Msg().GetAlerts() {
				if i, ours := triggerOf(alert); ours && !seen[i] {
					seen[i] = true
					close(arrived[i])
				}
			}
		}
		return nil
	})
	err = group.Wait()
	slices.Sort(delays)
	return delays, err
}

// trigger raises the alert of a number, and clears it once it has arrived.
func (n *node) trigger(ctx context.Context, number int, arrived <-chan struct{}) (time.Duration, error) {
	set := func(value int) error {
		_, err := n.trees.Set(ctx, &apiv1.SetRequest{Address: "/devices/trigger:setpoint", Text: strconv.Itoa(value)})
		return err
	}

	began := time.Now()
	if err := set(number + 1); err != nil {
		return 0, err
	}
	select {
	case <-arrived:
		return time.Since(began), set(0)
	case <-ctx.Done():
		return 0, fmt.Errorf("an alert of %s has not arrived: %w", n.name, ctx.Err())
	}
}

// triggerOf returns the number of an active alert that trigger has raised.
func triggerOf(alert *apiv1.Alert) (number int, ours bool) {
	text, ours := strings.CutPrefix(alert.GetMessage(), "trigger ")
	value, _ := strconv.Atoi(text)
	return value - 1, ours && alert.GetActive() && value > 0
}
