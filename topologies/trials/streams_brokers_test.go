package trials

import (
	"bytes"
	"fmt"
	"os/exec"
	"testing"
	"time"

	"banyan/devices/devicetest"
	"banyan/internal/waittest"

	natsserver "github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"github.com/twmb/franz-go/pkg/kfake"
)

// streamBroker has one topic or stream.
type streamBroker struct {
	device  string // the settings of its consumers, in YAML
	produce func(lines []string) error
}

func eachStreamBroker(t *testing.T, test func(*testing.T, streamBroker)) {
	t.Run("kafka", func(t *testing.T) { test(t, startKafka(t)) })
	t.Run("nats", func(t *testing.T) { test(t, startJetStream(t)) })
}

func startKafka(t *testing.T) streamBroker {
	kcat := devicetest.Program(t, "kcat", "kcat")
	cluster, err := kfake.NewCluster(kfake.SeedTopics(12, "logs"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(cluster.Close)

	address := cluster.ListenAddrs()[0]
	return streamBroker{fmt.Sprintf("kind: kafka, address: %q, topic: logs, session_timeout: 10s", address), func(lines []string) error {
		var input bytes.Buffer
		for key, line := range lines {
			fmt.Fprintf(&input, "%d|%s\n", key, line)
		}
		command := exec.CommandContext(t.Context(), kcat, "-P", "-b", address, "-t", "logs", "-K", "|", "-z", "snappy")
		command.Stdin = &input
		if out, err := command.CombinedOutput(); err != nil {
			return fmt.Errorf("kcat: %w: %.500s", err, out)
		}
		return nil
	}}
}

func startJetStream(t *testing.T) streamBroker {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	s, err := natsserver.NewServer(&natsserver.Options{Host: "127.0.0.1", Port: natsserver.RANDOM_PORT, JetStream: true, StoreDir: t.TempDir(), NoLog: true, NoSigs: true})
	must(err)
	s.Start()
	t.Cleanup(s.Shutdown)
	waittest.Until(t, "NATS is ready", func() bool { return s.ReadyForConnections(time.Second) })

	conn, err := nats.Connect(s.ClientURL(), nats.Timeout(time.Minute))
	must(err)
	t.Cleanup(conn.Close)
	api, err := jetstream.New(conn, jetstream.WithPublishAsyncTimeout(time.Minute))
	must(err)
	_, err = api.CreateStream(t.Context(), jetstream.StreamConfig{Name: "LOGS", Subjects: []string{"logs"}})
	must(err)

	return streamBroker{fmt.Sprintf("kind: nats, address: %q, stream: LOGS, ack_wait: 10s", s.Addr()), func(lines []string) error {
		for _, line := range lines {
			if _, err := api.PublishAsync("logs", []byte(line), jetstream.WithStallWait(time.Minute)); err != nil {
				return err
			}
		}
		<-api.PublishAsyncComplete()
		return nil
	}}
}
