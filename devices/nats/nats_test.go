package nats

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/devices/internal/consumer"
	"banyan/devices/internal/consumertest"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
)

var (
	driver  = Driver{Formats: consumertest.Formats, LastRestore: consumertest.LastRestore}
	numbers = consumertest.Numbers
)

// broker is a server with the stream LOGS.
type broker struct {
	t      *testing.T
	server *server.Server
	api    jetstream.JetStream
	stream jetstream.Stream
}

// startBroker gives the user reader just the permissions that README.md lists.
func startBroker(t *testing.T, config jetstream.StreamConfig) *broker {
	s, err := server.NewServer(&server.Options{
		Host: "127.0.0.1", Port: server.RANDOM_PORT, JetStream: true, StoreDir: t.TempDir(), NoLog: true, NoSigs: true, MaxPayload: 4 << 20,
		Users: []*server.User{{Username: "admin", Password: "admin"}, {Username: "reader", Password: "right", Permissions: &server.Permissions{
			Subscribe: &server.SubjectPermission{Allow: []string{"_INBOX.>"}},
			Publish: &server.SubjectPermission{Allow: []string{
				"$JS.API.STREAM.INFO.LOGS", "$JS.API.STREAM.MSG.GET.LOGS", "$JS.API.DIRECT.GET.LOGS", "$JS.API.CONSUMER.INFO.LOGS.banyan",
				"$JS.API.CONSUMER.MSG.NEXT.LOGS.banyan", "$JS.API.CONSUMER.CREATE.LOGS.>", "$JS.ACK.>",
			}},
		}}},
	})
	must(t, err)
	s.Start()
	b := &broker{t: t, server: s}
	t.Cleanup(b.Close)
	waittest.Until(t, "the server is ready", func() bool { return s.ReadyForConnections(time.Second) })

	conn, err := nats.Connect(s.ClientURL(), nats.UserInfo("admin", "admin"), nats.Timeout(time.Minute), nats.NoReconnect())
	must(t, err)
	t.Cleanup(conn.Close)
	b.api, err = jetstream.New(conn, jetstream.WithPublishAsyncMaxPending(1<<20), jetstream.WithDefaultTimeout(time.Minute))
	must(t, err)
	config.Name, config.Subjects = "LOGS", []string{"logs.>"}
	b.stream, err = b.api.CreateStream(t.Context(), config)
	must(t, err)
	return b
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (b *broker) Node(impatient bool) *consumertest.Node {
	wait := 30 * time.Minute
	if impatient {
		wait = 2 * time.Second
	}
	return &consumertest.Node{T: b.t, Driver: driver, Recorder: devicetest.NewRecorder(schema), Settings: devices.Settings{
		"address": model.String(b.server.Addr().String()), "tls": model.Bool(false), "stream": model.String("LOGS"), "ack_wait": model.Duration(wait),
		"username": model.String("reader"), "password": model.String("right"),
	}}
}

func (b *broker) Produce(values ...string) { b.publish("logs.a", values...) }

func (b *broker) publish(subject string, values ...string) {
	for _, value := range values {
		_, err := b.api.PublishAsync(subject, []byte(value))
		must(b.t, err)
	}
	<-b.api.PublishAsyncComplete()
}

func (b *broker) Expire() { must(b.t, b.stream.Purge(b.t.Context())) }

func (b *broker) Recreate() {
	must(b.t, b.api.DeleteStream(b.t.Context(), "LOGS"))
	_, err := b.api.CreateStream(b.t.Context(), b.stream.CachedInfo().Config)
	must(b.t, err)
}

func (b *broker) Rewind() {
	_, err := b.stream.ResetConsumerToSequence(b.t.Context(), "banyan", 1)
	must(b.t, err)
}

func (b *broker) Close() {
	b.server.Shutdown()
	b.server.WaitForShutdown()
}

func (b *broker) createGroup(config jetstream.ConsumerConfig) {
	config.Durable = "banyan"
	_, err := b.stream.CreateConsumer(b.t.Context(), config)
	must(b.t, err)
}

func TestDriver(t *testing.T) {
	b := startBroker(t, jetstream.StreamConfig{})
	b.createGroup(jetstream.ConsumerConfig{}) // starts its goroutines before the check for leaks
	devicetest.Run(t, driver, b.Node(false).Settings)
}

func TestHeavyBrokenPeer(t *testing.T) {
	needs.Time(t)
	b := startBroker(t, jetstream.StreamConfig{})
	defer b.Close()
	b.Produce("a", "b")
	devicetest.RunWithBrokenPeer(t, driver, devicetest.Peer{Network: "tcp", Address: b.server.Addr().String()}, b.Node(false).Settings)
}

func TestGuarantees(t *testing.T) {
	t.Parallel()
	consumertest.Run(t, func(t *testing.T) consumertest.Broker { return startBroker(t, jetstream.StreamConfig{}) })
}

func TestWorkQueueWithLimitedPulls(t *testing.T) {
	t.Parallel()
	b := startBroker(t, jetstream.StreamConfig{Retention: jetstream.WorkQueuePolicy, AllowDirect: true})
	b.createGroup(jetstream.ConsumerConfig{AckWait: time.Hour, MaxRequestBatch: 30, MaxRequestMaxBytes: 1500, MaxRequestExpires: 100 * time.Millisecond})
	b.Produce(numbers(0, 100)...)
	n := b.Node(false)
	n.Crash()
	n.Start().Expect(numbers(0, 100))
	n.Reported("gap")
}

func TestSlowDiskCausesNoRedelivery(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	b := startBroker(t, jetstream.StreamConfig{})
	b.Produce(numbers(0, 10)...)
	slow := b.Node(true)
	slow.AfterWrite(func() error {
		time.Sleep(2 * slow.Settings["ack_wait"].Duration())
		return nil
	})
	slow.Start()
	waittest.Until(t, "a batch is stored", func() bool { return len(slow.Events()) > 0 })
	b.Node(true).Start().Expect(numbers(0, 10), slow)
}

func TestLimitsOvertakeTheGroup(t *testing.T) {
	t.Parallel()
	for subject, want := range map[string]string{"": "15 messages", "logs.a": "sequences 2 to 16"} {
		b := startBroker(t, jetstream.StreamConfig{MaxMsgs: 5})
		b.Produce("first")
		n := b.Node(false)
		n.Settings["subject"] = model.String(subject)
		n.AfterWrite(func() error {
			b.Produce(numbers(0, 20)...)
			return nil
		})
		n.Start().Await("records", 6)
		n.Expect(append(numbers(15, 20), "first"))
		n.Reported("gap", want)
	}
}

func TestOtherSubjectsAreNoGap(t *testing.T) {
	t.Parallel()
	b := startBroker(t, jetstream.StreamConfig{MaxMsgs: 10})
	b.publish("logs.b", numbers(0, 20)...)
	n := b.Node(false)
	n.Settings["subject"] = model.String("logs.a")
	b.Produce("0")
	n.Start().Await("records", 1)
	for i, value := range numbers(1, 4) {
		b.publish("logs.b", numbers(0, 5)...)
		b.Produce(value)
		n.Await("records", int64(i+2))
	}
	n.Expect(numbers(0, 4))
	n.Reported("gap")
}

func TestUnsuitableConsumersAreRefused(t *testing.T) {
	t.Parallel()
	b := startBroker(t, jetstream.StreamConfig{})
	for want, config := range map[string]jetstream.ConsumerConfig{
		"ack policy": {AckPolicy: jetstream.AckAllPolicy}, "max_deliver": {MaxDeliver: 5}, "only headers": {HeadersOnly: true},
		"ack_wait": {AckWait: time.Millisecond}, "filter": {FilterSubject: "logs.b"},
	} {
		b.createGroup(config)
		b.Node(false).Start().Fails(want)
		must(t, b.stream.DeleteConsumer(t.Context(), "banyan"))
	}
}

func TestRefusalsAreNamed(t *testing.T) {
	t.Parallel()
	b := startBroker(t, jetstream.StreamConfig{})
	must(t, b.api.DeleteStream(t.Context(), "LOGS"))
	for setting, want := range map[string]string{"password": "Authorization Violation", "stream": "Permissions Violation", "group": "does not exist"} {
		n := b.Node(false)
		n.Settings[setting] = model.String("wrong")
		if err := n.Open().Poll(t.Context(), n); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("with the wrong %s: %v", setting, err)
		}
	}
}

// FuzzParseReply compares with the library.
func FuzzParseReply(f *testing.F) {
	f.Add("$JS.ACK.LOGS.banyan.1.20.30.1700000000000000000.5")
	f.Add("$JS.ACK.domain.account.LOGS.banyan.2.20.30.1700000000000000000.5.token")
	f.Fuzz(func(t *testing.T, reply string) {
		got, ok := parseReply(reply)
		want, err := (&nats.Msg{Reply: reply, Sub: &nats.Subscription{}}).Metadata()
		if !ok || err != nil {
			return
		}
		if got.at != (sequences{want.Sequence.Stream, want.Sequence.Consumer}) || got.deliveries != want.NumDelivered || got.time != want.Timestamp.UnixNano() {
			t.Errorf("got %+v, want %+v", got, want)
		}
	})
}

func TestRestoreNamesTheSequences(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	b := startBroker(t, jetstream.StreamConfig{})
	b.Produce(numbers(0, 5)...)
	n := b.Node(false).Start()
	var backup mark
	waittest.Until(t, "the floor is stored", func() bool {
		backup, _ = consumer.LoadMark[mark](t.Context(), n)
		return backup.Floor == 5
	})
	b.Produce(numbers(5, 10)...)
	n.Await("records", 10)
	n.Stop()

	encoded, err := json.Marshal(backup)
	must(t, err)
	must(t, n.Record(t.Context(), nil, encoded))
	n.Restore = "first"
	b.Produce("more")
	n.Start().Await("records", 1)
	n.Reported("gap", "sequence 6 to 10")
}

func TestRevertedOnlyReaderIsReported(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	b := startBroker(t, jetstream.StreamConfig{})
	n := b.Node(false)
	consumertest.RollBack(b, n)
	for range 2 {
		b.Produce("more")
		n.Start().Await("records", 1)
		n.Stop()
		n.Reported("gap", "moved on to sequence 15 without this node")
	}
}

func TestNodesThatTakeTurnsReportNoGap(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	b := startBroker(t, jetstream.StreamConfig{})
	nodes := []*consumertest.Node{b.Node(false).Start(), b.Node(false).Start()}
	waittest.Until(t, "each has read between the other's batches", func() bool {
		b.Produce("early")
		return !slices.ContainsFunc(nodes, func(n *consumertest.Node) bool {
			stored, _ := consumer.LoadMark[mark](t.Context(), n)
			return stored.Alone <= 1
		})
	})
	for _, n := range nodes {
		n.Await("lag", 0)
		n.Stop()
	}
	for i := range 4 {
		b.Produce("turn")
		n := nodes[i%2].Start()
		n.Await("records", 1)
		n.Stop()
		n.Reported("gap")
	}
}

func TestDeletionBeforeARedeliveryIsReportedByTheOnlyReader(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	b := startBroker(t, jetstream.StreamConfig{})
	b.Produce("stored")
	n := b.Node(false).Start()
	n.Await("records", 1)
	n.Stop()

	// This pull stands for the one after which the node has crashed.
	b.Produce("lost")
	group, err := b.stream.Consumer(t.Context(), "banyan")
	must(t, err)
	_, err = group.Next()
	must(t, err)
	b.Expire()
	b.Produce("more")
	n.Start().Await("records", 1)
	n.Reported("gap", "messages were deleted before they were stored")
}
