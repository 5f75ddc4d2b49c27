package broker

import (
	"context"
	"fmt"
	"sync"

	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/serving/broker/sessions"
)

// maxLosses bounds the events of one report. Further clients are added up in one.
const maxLosses = 100

// losses collects the messages that clients did not get, to record them as events of the broker.
type losses struct {
	mu       sync.Mutex // guards messages
	messages map[loss]int
}

type loss struct{ who, why string }

func (l *losses) add(key sessions.Key, messages int, why string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.messages == nil {
		l.messages = map[loss]int{}
	}
	at := loss{fmt.Sprintf("client %.64q", key.ClientID), why}
	if l.messages[at] == 0 && len(l.messages) >= maxLosses {
		at = loss{"further clients", "too many to list"}
	}
	l.messages[at] += messages
}

func (l *losses) record(ctx context.Context, to devices.EventRecorder) error {
	l.mu.Lock()
	lost := l.messages
	l.messages = nil
	l.mu.Unlock()
	if len(lost) == 0 {
		return nil
	}

	var events []model.Event
	for at, n := range lost {
		events = append(events, model.Event{
			Name: "messages_dropped", Severity: model.SeverityWarning, Message: fmt.Sprintf("messages not delivered to %s: %d; %s", at.who, n, at.why),
		})
	}
	return to.Record(ctx, events, nil)
}
