package server

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/access"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/twmb/franz-go/pkg/kgo"
)

// TestStreamFormats reads each format, and a sink's record, with the node's own parsers.
func TestStreamFormats(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n, broker := startNode(t), startKafka(t, "1000000")
	producer, err := kgo.NewClient(kgo.SeedBrokers(broker), kgo.DefaultProduceTopic("t"))
	if err != nil {
		t.Fatal(err)
	}
	defer producer.Close()
	for _, value := range []string{
		"plain text", "<11>Mar  1 10:00:00 web1 sshd[7]: refused#012twice", `{"level":"warn","msg":"slow","host":"db1"}` + "\n" + `{"MESSAGE":"next","PRIORITY":"2"}`,
		`{"note":"no message"}`, `{"message":"whole"} {"message":"cut`,
	} {
		record := &kgo.Record{Value: []byte(value), Timestamp: time.Date(2020, 3, 1, 12, 0, 0, 0, time.UTC)}
		if err := producer.ProduceSync(t.Context(), record).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}

	n.simulator("/devices/pump")
	note := &apiv1.Event{Time: "2021-01-01T08:00:00Z", Name: "note", Severity: "error", Source: "pump", Message: "leaks"}
	if _, err := n.eventsAPI(n.token).Append(t.Context(), &apiv1.AppendRequest{Path: "/devices/pump", Events: []*apiv1.Event{note}}); err != nil {
		t.Fatal(err)
	}
	createFromText(t, n.Node, "/sinks/bus", "kafka-sink", "address="+broker, "tls=false", "topic=t", "path=/devices/pump", `where=name == "note"`)
	createFromText(t, n.Node, "/devices/logs", "kafka", "address="+broker, "tls=false", "topic=t", "timezone=Europe/Berlin")

	want := []string{
		"2020-03-01T12 message info t plain text", "2020-03-01T09 message error web1 refused\ntwice", "2020-03-01T12 log warning db1 slow",
		"2020-03-01T12 log critical t next", `2020-03-01T12 log info t {"note":"no message"}`, "2021-01-01T08 note error pump leaks",
	}
	waittest.Eventually(t, func() error {
		page, err := n.eventsAPI(n.token).Read(t.Context(), &apiv1.ReadRequest{Filter: &apiv1.EventFilter{Path: "/devices/logs", Where: `name in ["message", "log", "note"]`}})
		var got []string
		for _, e := range page.GetEvents() {
			got = append(got, fmt.Sprintf("%.13s %s %s %s %s", e.GetTime(), e.GetName(), e.GetSeverity(), e.GetSource(), e.GetMessage()))
		}
		if !slices.Equal(got, want) {
			return fmt.Errorf("got %q: %w", got, err)
		}
		return nil
	})

	log := n.logs.All[model.LogEvent]
	held, err := log.InQuarantine(t.Context())
	if err != nil || len(held) != 1 || !strings.Contains(held[0].Message, "partition 0, offset 4") {
		t.Fatalf("in quarantine are %v, %v", held, err)
	}
	if _, err := log.Retry(t.Context(), held[0].Context, held[0].Key, access.Principal{}); err == nil || !strings.Contains(err.Error(), "a producer's record") {
		t.Errorf("the retry ended with %v", err)
	}
}
