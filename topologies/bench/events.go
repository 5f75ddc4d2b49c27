package main

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"banyan/proto/apiv1"
	"banyan/proto/apiv1/apiv1connect"
)

// runEventsProducer appends events as fast as they are acknowledged.
func runEventsProducer(o *options) error {
	client, err := httpClient(filepath.Join(o.dir, "ca.pem"))
	if err != nil {
		return err
	}
	token, err := os.ReadFile(filepath.Join(o.dir, "token"))
	if err != nil {
		return err
	}
	to := apiv1connect.NewEventServiceClient(client, "https://"+o.address, bearerOf(string(token)))
	var sent, next atomic.Uint64
	var mu sync.Mutex
	var problems error
	var work sync.WaitGroup
	began := time.Now()
	for range eventsSenders {
		work.Go(func() {
			for {
				from := next.Add(eventsAtOnce) - eventsAtOnce
				timeIsUp := o.events == 0 && time.Since(began) >= o.lasts
				allSent := o.events > 0 && from >= uint64(o.events)
				if timeIsUp || allSent {
					return
				}
				q := &apiv1.AppendRequest{Path: "/system"}
				for i := range uint64(eventsAtOnce) {
					q.Events = append(q.Events, &apiv1.Event{Message: eventText(from + i), Severity: o.severityOf(from + i), Source: o.sourceOf(from + i), Name: "message"})
				}
				if _, err := to.Append(context.Background(), q); err != nil {
					mu.Lock()
					problems = errors.Join(problems, err)
					mu.Unlock()
					return
				}
				sent.Add(eventsAtOnce)
			}
		})
	}
	work.Wait()
	if problems != nil {
		return problems
	}
	return json.NewEncoder(os.Stdout).Encode(publisherReport{Sent: sent.Load(), Seconds: time.Since(began).Seconds()})
}

// severityOf is an event's severity. For the search benchmark, one in a hundred is a warning and one
// in a thousand an error.
func (o *options) severityOf(number uint64) string {
	switch {
	case o.events > 0 && number%1000 == 0:
		return "error"
	case o.events > 0 && number%100 == 0:
		return "warning"
	}
	return "info"
}

// sourceOf is an event's source: a constant, or one of 500 for the search benchmark.
func (o *options) sourceOf(number uint64) string {
	if o.events == 0 {
		return "gate"
	}
	return "gate-" + strconv.FormatUint(number%500, 10)
}
