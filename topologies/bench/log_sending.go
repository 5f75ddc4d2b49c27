package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"time"

	"banyan/proto/apiv1"
)

// Metrics are current, whereas the variables of /events change once a second.
const (
	metricLinesStored = `banyan_events_total{log="event",severity="info"}`
	metricUnindexed   = `banyan_events_unindexed_seconds{log="event"}`
	metricBacklog     = `banyan_event_log_compaction_backlog_bytes{log="event"}`
)

// listenForLogs creates a syslog device, and returns its TCP address.
func listenForLogs(ctx context.Context, n *node) (string, error) {
	for address, value := range map[string]string{"/system:api_rate": "0", "/events:max_bytes": fmt.Sprint(int64(100) << 30)} {
		if _, err := n.trees.Set(ctx, &apiv1.SetRequest{Address: address, Text: value}); err != nil {
			return "", err
		}
	}
	address, err := freeAddress()
	if err != nil {
		return "", err
	}
	if _, err := n.trees.Create(ctx, &apiv1.CreateRequest{Path: "/devices/log", Kind: "syslog", Texts: map[string]string{"tcp": address, "udp": ""}}); err != nil {
		return "", err
	}
	return address, awaitListening(address)
}

// sendLogs sends a file to a new node, and waits until its lines are stored, and then indexed.
func sendLogs(ctx context.Context, n *node, address, text string, lines int) (stored, indexed time.Duration, err error) {
	began := time.Now()
	if err := sendFile(text, address); err != nil {
		return 0, 0, err
	}
	if err := awaitMetric(ctx, n, metricLinesStored, func(count float64) bool { return count >= float64(lines) }); err != nil {
		return 0, 0, err
	}
	stored = time.Since(began)
	err = awaitMetric(ctx, n, metricUnindexed, func(age float64) bool { return age == 0 })
	return stored, time.Since(began), err
}

func awaitMetric(ctx context.Context, n *node, name string, done func(float64) bool) error {
	for began := time.Now(); ; time.Sleep(100 * time.Millisecond) {
		value, err := metricOf(ctx, n, name)
		if err != nil || done(value) {
			return err
		}
		if time.Since(began) > logsWithin {
			return fmt.Errorf("%s is still %g after %s", name, value, logsWithin)
		}
	}
}

// countLines counts the syslog lines. A wrong or partial count is an error, however fast it was.
func countLines(ctx context.Context, n *node, want uint64, by, where string) error {
	answer, err := n.events.Count(ctx, &apiv1.CountRequest{Filter: &apiv1.EventFilter{Name: "message", Where: where}, By: by, Timeout: "60s"})
	if err == nil && answer.GetTotal() != want {
		err = fmt.Errorf("counted %d events by %q where %q, not %d", answer.GetTotal(), by, where, want)
	}
	return err
}

func sendFile(name, address string) error {
	file, err := os.Open(name)
	if err != nil {
		return err
	}
	defer file.Close()
	conn, err := net.Dial("tcp", address)
	if err != nil {
		return err
	}
	_, err = io.Copy(conn, file)
	return errors.Join(err, conn.Close())
}
