package kafka

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"math"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"banyan/devices/devicetest"
	"banyan/devices/internal/consumer"
	"banyan/devices/internal/consumertest"
	"banyan/internal/net/egress"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
)

var numbers = consumertest.Numbers

func TestDriver(t *testing.T) {
	b := startBroker(t)
	settings := b.Node(false).Settings
	b.Rewind() // starts the group's goroutine before the check for leaks
	devicetest.Run(t, driver, settings)
}

func TestHeavyBrokenPeer(t *testing.T) {
	needs.Time(t)
	b := startBroker(t)
	defer b.Close()
	b.Produce("a", "b")
	settings := b.Node(false).Settings

	// A broker names its own address, which the client would then dial instead of the proxy's.
	onWire := func(address string) []byte {
		at := netip.MustParseAddrPort(address)
		return binary.BigEndian.AppendUint32([]byte(at.Addr().String()), uint32(at.Port()))
	}
	peer := devicetest.Peer{Network: "tcp", Address: settings["address"].Text()}
	peer.Rewrite = func(answer []byte, proxy string) []byte {
		return bytes.ReplaceAll(answer, onWire(peer.Address), onWire(proxy))
	}
	devicetest.RunWithBrokenPeer(t, driver, peer, settings)
}

func TestGuarantees(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	consumertest.Run(t, func(t *testing.T) consumertest.Broker { return startBroker(t) })
}

func TestOldBroker(t *testing.T) {
	t.Parallel()
	b := startBroker(t, kfake.MaxVersions(kversion.V2_4_0()))
	b.Produce("a")
	n := b.Node(false)
	n.Crash()
	n.Start().Expect([]string{"a"})
	n.Stop()
	b.Produce("b")
	b.Node(false).Start().Expect([]string{"b"})
}

func TestRebalanceWaitsForTheCommit(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	b := startBroker(t)
	b.growTo(2)
	b.produce(b.client(), 0, numbers(0, 5000)...)
	b.produce(b.client(), 1, numbers(5000, 10000)...)
	first := b.Node(false)
	first.AfterWrite(func() error {
		_, err := b.WaitGroupInfo(t.Context(), "banyan-logs", func(g *kfake.GroupInfo) bool { return g.State == "PreparingRebalance" })
		time.Sleep(2 * time.Second) // a slow disk; a heartbeat learns of the rebalance meanwhile
		return err
	})
	first.Start()
	waittest.Until(t, "a batch is stored", func() bool { return len(first.Events()) > 0 })

	second := b.Node(false).Start()
	second.Await("partitions", 1)
	first.Expect(numbers(0, 10000), second)
}

func TestFailedCommit(t *testing.T) {
	t.Parallel()
	b := startBroker(t)
	refuse := func(code *kerr.Error) { b.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.OffsetCommit}, Err: code}) }
	n := b.Node(false).Start()
	n.Await("partitions", 1)
	refuse(kerr.RequestTimedOut)
	b.Produce("0")
	n.Expect(numbers(0, 1))

	refuse(kerr.IllegalGeneration) // as after a freeze
	b.Produce(numbers(1, 9000)...)
	n.Fails("ILLEGAL_GENERATION")
	if stored := len(n.Events()) - 1; stored > consumer.MaxRecords || len(b.GroupInfo("banyan-logs").Members) != 1 {
		t.Errorf("%d records are not committed, and the group is %+v", stored, b.GroupInfo("banyan-logs"))
	}
	n.Start().Expect(numbers(0, 9000))
}

func TestAddedPartitionsAreReadFromTheirStart(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	b := startBroker(t)
	n := b.Node(true)
	n.Settings["start"] = model.String("now")
	n.Start().Await("partitions", 1)
	b.growTo(2)
	b.produce(b.client(), 1, "new")
	n.Expect([]string{"new"})
}

func TestOnlyCommittedTransactionsAreRead(t *testing.T) {
	t.Parallel()
	b := startBroker(t)
	n := b.Node(false).Start()
	client := b.client(kgo.TransactionalID("t"))
	for _, value := range []string{"aborted", "committed", "aborted"} {
		must(t, client.BeginTransaction())
		b.produce(client, 0, value)
		must(t, client.EndTransaction(t.Context(), value == "committed"))
	}
	n.Await("records", 1)
	n.Expect([]string{"committed"})
}

func TestCompactionIsNoGap(t *testing.T) {
	t.Parallel()
	b := startBroker(t)
	must(t, b.DeleteTopic("logs"))
	must(t, b.CreateTopic("logs", 1, map[string]string{"cleanup.policy": "compact"}))
	must(t, b.client().ProduceSync(t.Context(), kgo.KeyStringRecord("other", "kept")).FirstErr())
	b.Produce("old", "older")
	b.Produce("new")
	must(t, b.client().ProduceSync(t.Context(), kgo.KeyStringRecord("last", "last")).FirstErr())
	b.Compact()

	n := b.Node(false).Start()
	n.Expect([]string{"kept", "new", "last"})
	n.Reported("gap")
}

func TestUnusableOffsetsSkipNothing(t *testing.T) {
	t.Parallel()
	b := startBroker(t)
	b.Produce(numbers(0, 5)...)
	b.setOffset(position{3, -1}, claimOn([16]byte{1})+"of a deleted topic")
	n := b.Node(false).Start()
	n.Expect(numbers(0, 5))
	n.Stop()

	b.setOffset(position{100, -1}, "")
	n = b.Node(false).Start()
	n.Await("records", 5)
	n.Reported("gap", "past the end")
}

func TestTruncatedLog(t *testing.T) {
	t.Parallel()
	b := startBroker(t)
	b.Produce(numbers(0, 5)...)
	b.setOffset(position{7, b.PartitionInfo("logs", 0).Epoch}, "")
	b.ShufflePartitionLeaders() // the new leader lacks two records that the group has read
	b.Produce(numbers(5, 10)...)

	n := b.Node(false).Start()
	n.Expect(numbers(5, 10))
	n.Reported("gap", "from offset 5 on")
}

func TestCopyOfANodeBecomesAnotherMember(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	b := startBroker(t)
	b.growTo(2)
	original, clone := b.Node(false).Start(), b.Node(false)
	original.Await("partitions", 2)
	stored, err := original.Mark(t.Context())
	must(t, err)
	must(t, clone.Record(t.Context(), nil, stored))

	clone.Start()
	original.Fails("FENCED_INSTANCE_ID")
	original.Start().Await("partitions", 1)
	clone.Await("partitions", 1)
}

func TestCompression(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	b := startBroker(t)
	line := strings.Repeat("x", 1000)
	var client *kgo.Client
	for _, codec := range []kgo.CompressionCodec{kgo.GzipCompression(), kgo.SnappyCompression(), kgo.Lz4Compression(), kgo.ZstdCompression()} {
		client = b.client(kgo.ProducerBatchCompression(codec))
		b.produce(client, 0, line)
	}
	b.produce(client, 0, strings.Repeat("\n", maxDecompressed+1))
	for range 4 { // together they exceed the budget
		b.produce(client, 0, strings.Repeat("\n", maxDecompressed/2))
	}
	b.produce(client, 0, line)

	n := b.Node(false).Start()
	n.Expect(slices.Repeat([]string{line}, 5))
	n.Await("empty", 4)
	n.Reported("quarantined", "offsets 4 to 4")

	n.Stop()
	b.Produce("unread")
	failing := func() string { return new(devicetest.Checker).Failing(t, n.Open(), n.Recorder.(*devicetest.Recorder)) }
	before := failing()
	b.Expire()
	b.Produce("last")
	n.Start().Await("lost", 1)
	if after := failing(); before != "quarantined records-quarantined warning" || after != "lost records-lost warning" {
		t.Errorf("the failing checks are %q, and then %q", before, after)
	}

	n.Stop()
	b.Recreate()
	n.Start().Await("gaps", 1)
	if got := failing(); got != "gaps records-missing warning" {
		t.Errorf("with a new topic, the failing checks are %q", got)
	}
}

func TestBudget(t *testing.T) {
	b, err := newBudget()
	must(t, err)
	if _, err := b.Decompress([]byte("damaged"), kgo.CodecGzip); !errors.Is(err, kgo.ErrMaxDecompress) {
		t.Errorf("a damaged batch: %v", err)
	}
	compressor, err := kgo.DefaultCompressor(kgo.SnappyCompression())
	must(t, err)
	half, codec := compressor.Compress(new(bytes.Buffer), make([]byte, maxDecompressed/2))
	for i, want := range []error{nil, nil, errOverBudget} {
		if _, err := b.Decompress(half, codec); !errors.Is(err, want) {
			t.Errorf("batch %d: %v", i, err)
		}
	}
}

func TestLargestMarkFits(t *testing.T) {
	m := mark{Started: strings.Repeat("\x00", 505), Claim: strings.Repeat("c", 200), Positions: map[int32]position{}}
	m.Offsets, m.Restore = slices.Repeat([]int64{math.MaxInt64}, maxTracked), strings.Repeat("r", 32)
	for p := range int32(maxMarked) {
		m.Positions[math.MaxInt32-p] = position{math.MaxInt64, math.MaxInt32}
	}
	if encoded, err := json.Marshal(m); err != nil || len(encoded) > 64<<10 {
		t.Errorf("%d bytes, %v", len(encoded), err)
	}
}

func TestSignIn(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	ca := devicetest.NewAuthority(t)
	b := startBroker(t, kfake.TLS(ca.Server(time.Now().Add(-time.Hour), time.Now().Add(time.Hour), "127.0.0.1")),
		kfake.EnableSASL(), kfake.Superuser("SCRAM-SHA-512", "reader", "right"))
	n := b.Node(false)
	n.Settings["tls"], n.Settings["username"] = model.Bool(true), model.String("reader")
	n.Settings["password"], n.Settings["topic"] = model.String("wrong"), model.String("missing")

	for _, step := range []struct{ problem, setting, value string }{
		{"certificate", "ca", ca.PEM}, {"SASL", "password", "right"}, {"does not exist", "topic", "logs"},
	} {
		if err := n.Open().Poll(t.Context(), n); err == nil || !strings.Contains(err.Error(), step.problem) {
			t.Errorf("with the wrong %s: %v", step.setting, err)
		}
		n.Settings[step.setting] = model.String(step.value)
	}
	n.Start().Await("partitions", 1)
}

func TestAdvertisedBrokersMustBeAllowed(t *testing.T) {
	t.Parallel()
	b := startBroker(t)
	must(t, b.MoveTopicPartition("logs", 0, 1))
	list, err := egress.Parse(b.ListenAddrs()[0])
	must(t, err)
	n := b.Node(false)
	if err := n.Open().Poll(egress.With(t.Context(), list), n); model.KindOf(err) != model.KindDenied {
		t.Errorf("the poll ended with %v", err)
	}
}

func TestRevertedDiskIsReported(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	b := startBroker(t)
	n := b.Node(false)
	consumertest.RollBack(b, n)
	for i := range 2 {
		b.Produce("more")
		n.Start().Expect(append(numbers(0, 10), slices.Repeat([]string{"more"}, i+1)...))
		n.Stop()
		n.Reported("gap", "partition 0, offsets 5 to 14")
	}
}

func TestBatchThatAnotherNodeReadsAgainIsReported(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	b := startBroker(t)
	b.Produce(numbers(0, 5)...)
	dead := b.Node(true)
	dead.Crash()
	successor := b.Node(true).Start()
	successor.Expect(numbers(0, 5))
	successor.Stop()
	for i := range 2 {
		b.Produce("more")
		dead.Start().Expect(append(numbers(0, 5), slices.Repeat([]string{"more"}, i+1)...))
		dead.Stop()
		dead.Reported("repeated", "partition 0, offset 4")
	}
	successor.Start().Expect(numbers(0, 5))
	successor.Reported("repeated")
}
