package trials

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"os/exec"
	"strconv"
	"sync"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"

	natsserver "github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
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
	kcat := needs.Program(t, "kcat")
	address := startKafkaCluster(t).ListenAddrs()[0]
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

func startKafkaCluster(t *testing.T) *kfake.Cluster {
	listen := func(network, address string) (net.Listener, error) {
		listener, err := net.Listen(network, address)
		return lingeringListener{listener, t.Context().Done()}, err
	}
	cluster, err := kfake.NewCluster(kfake.SeedTopics(12, "logs"), kfake.GroupMinSessionTimeout(time.Second), kfake.ListenFn(listen))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(cluster.Close)
	return cluster
}

// lingeringListener hides from kfake that a client has hung up, until the test ends.
//
// Kafka starts a new member's session when it answers the join. If the connection has ended by then,
// kfake starts none in half of all cases, and the member keeps its partitions for ever. That hits a node
// which is stopped while it joins, and which does not leave the group because it has an uncommitted batch.
type lingeringListener struct {
	net.Listener
	ended <-chan struct{}
}

func (l lingeringListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return lingeringConn{conn, l.ended}, nil
}

type lingeringConn struct {
	net.Conn
	ended <-chan struct{}
}

func (c lingeringConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if err != nil {
		_ = c.Close() // frees the descriptor
		<-c.ended
	}
	return n, err
}

// TestKafkaBrokerExpiresMembersThatHangUp checks the broker of the trials. See lingeringListener.
func TestKafkaBrokerExpiresMembersThatHangUp(t *testing.T) {
	needs.Time(t)
	const group, leavers = "group", 16
	cluster := startKafkaCluster(t)
	join := func(ctx context.Context, instance, member string, session time.Duration) (string, error) {
		client, err := kgo.NewClient(kgo.SeedBrokers(cluster.ListenAddrs()...), kgo.DisableClientMetrics())
		if err != nil {
			return "", err
		}
		defer client.Close()

		request := kmsg.NewPtrJoinGroupRequest()
		request.Group, request.InstanceID, request.MemberID = group, &instance, member
		request.ProtocolType, request.Protocols = "consumer", []kmsg.JoinGroupRequestProtocol{{Name: "roundrobin"}}
		request.SessionTimeoutMillis = int32(session.Milliseconds())
		request.RebalanceTimeoutMillis = int32(time.Hour.Milliseconds()) // so that only a session's end removes a member
		answer, err := request.RequestWith(ctx, client)
		if err != nil {
			return "", err
		}
		return answer.MemberID, kerr.ErrorForCode(answer.ErrorCode)
	}
	hasMembers := func(count int) func() bool {
		return func() bool { return len(cluster.GroupInfo(group).Members) == count }
	}

	leader, err := join(t.Context(), "leader", "", 5*time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	joining, hangUp := context.WithCancel(t.Context())
	defer hangUp()
	var others sync.WaitGroup
	for i := range leavers {
		others.Go(func() { _, _ = join(joining, strconv.Itoa(i), "", time.Second) }) // waits for the leader
	}
	waittest.Until(t, "all are joining", hasMembers(1+leavers))
	hangUp()
	others.Wait()

	if _, err := join(t.Context(), "leader", leader, 5*time.Minute); err != nil {
		t.Fatal(err)
	}
	waittest.Until(t, "only the leader is left", hasMembers(1))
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
