package server

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"banyan/access"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
)

// startKafka returns the address of a broker with the topic t.
func startKafka(t *testing.T, maxBytes string) string {
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "t"), kfake.BrokerConfigs(map[string]string{"message.max.bytes": maxBytes}))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(cluster.Close)
	return cluster.ListenAddrs()[0]
}

// expectCall compares a call's kind of error, or its results with the number of rows for a table.
func (r *running) expectCall(want string, who access.Principal, path, function string, arguments ...model.Argument) {
	r.t.Helper()
	done, err := r.execute(who, router.Request{Op: controller.OpCall, Path: model.MustPath(path), Name: function, Arguments: arguments})
	var got []string
	for _, result := range done.Results {
		if table := result.Value.Table(); table != nil {
			result.Value = model.Int64(int64(len(table.Rows)))
		}
		got = append(got, fmt.Sprintf("%s=%.40s", result.Name, result.Value))
	}
	if err != nil {
		got = []string{model.KindOf(err).String()}
	}
	if strings.Join(got, " ") != want {
		r.t.Fatalf("%s: got %v (%v), want %s", function, got, err, want)
	}
}

func TestHeavySinkSetsAsideWhatIsRefused(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	const sink = "/sinks/bus"
	n, strict, generous := startNode(t), startKafka(t, "2000"), startKafka(t, "4000000")
	number := func(n int64) model.Argument { return model.Argument{Name: "number", Value: model.Int64(n)} }
	long := strings.Repeat("\x01\x01\x01\x01\x01\x01\x01€", 25_000) // over 1 MiB of JSON
	n.simulator("/devices/open")
	n.simulator("/devices/closed")
	for _, path := range []string{"/devices/open", "/devices/closed"} {
		q := &apiv1.AppendRequest{Path: path, Events: []*apiv1.Event{{Name: "note", Message: long}, {Name: "note", Message: "behind it"}}}
		if _, err := n.eventsAPI(n.token).Append(t.Context(), q); err != nil {
			t.Fatal(err)
		}
	}
	bob := n.user("bob", rule("/sinks/**", model.RightAdminister), rule("/devices/open", model.RightView))
	carol := n.user("carol", rule("/**", model.RightConfigure))
	createFromText(t, n.Node, sink, "kafka-sink", "address="+strict, "tls=false", "topic=t", `where=name == "note"`)
	waitForSink(t, n.Node, "bus", "sent", "2")
	alerted := func() bool { return (&linkedNode{Node: n.Node}).alertsOf("sink-set-aside", sink) }
	waittest.Until(t, "the alert is raised", alerted)

	if err := n.stop(); err != nil {
		t.Fatal(err)
	}
	n = runNode(t, n.dir, n.password)
	n.expectCall("records=2 more=false hidden=0", carol, sink, "list_set_aside")
	n.expectCall("records=1 more=false hidden=1", bob, sink, "list_set_aside")
	n.expectCall("not-found", bob, sink, "read_set_aside", number(2))
	n.expectCall("denied", carol, sink, "discard", number(1))
	n.expectCall("invalid", bob, sink, "discard")
	n.expectCall("sent=0 refused=2 hidden=0", carol, sink, "resend")
	part := n.ok(n.token, "call /sinks/bus:read_set_aside")
	record := part["record"]
	for part["next_offset"] != "0" {
		part = n.ok(n.token, "call /sinks/bus:read_set_aside", "offset="+part["next_offset"])
		record += part["record"]
	}

	// A new author does not inherit what only the former one could see.
	taskUser{t, n.Node, bob}.set(sink, "address", model.String(generous))
	n.expectCall("sent=1 refused=0 hidden=1", n.admin(), sink, "resend")
	n.expectCall("sent=0 refused=0 hidden=1", n.admin(), sink, "resend")
	reader, err := kgo.NewClient(kgo.SeedBrokers(generous), kgo.ConsumeTopics("t"))
	if err != nil {
		t.Fatal(err)
	}
	defer reader.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	got := reader.PollFetches(ctx).Records()
	if len(got) != 1 || string(got[0].Value) != record || !strings.Contains(record, string(model.String(long).AppendJSON(nil))) {
		t.Fatalf("%d messages arrived, or not the record of %d bytes", len(got), len(record))
	}

	n.expectCall("count=1", n.admin(), sink, "discard", number(2))
	waittest.Until(t, "the alert clears", func() bool { return !alerted() })
	waitForSink(t, n.Node, "bus", "sent", "3")
	waitForSink(t, n.Node, "bus", "dropped", "1")

	createFromText(t, n.Node, "/sinks/samples", "kafka-sink", "address="+startKafka(t, "10"), "tls=false", "topic=t", "data=history", "variables=setpoint", "every=100ms")
	waittest.Until(t, "samples of both devices are set aside", func() bool {
		listed, _ := taskUser{t, n.Node, bob}.try(controller.OpCall, "/sinks/samples", "list_set_aside")
		rows := string(listed["records"].AppendJSON(nil))
		if strings.Contains(rows, "closed") {
			t.Fatalf("bob sees %s", rows)
		}
		return strings.Contains(rows, "/devices/open:setpoint") && listed["hidden"].Int64() > 0
	})

	n.ok(n.token, "remove /sinks/samples")
	n.ok(n.token, "remove "+sink)
	waittest.Eventually(t, func() error {
		return n.store.Records(t.Context(), "sinks-aside", "", func(key string, _ []byte) error { return fmt.Errorf("%s is left", key) })
	})
}
