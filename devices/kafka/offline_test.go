package kafka

import (
	"strings"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
)

// takeOffline leaves partitions without a leader until restore is called.
func (b *broker) takeOffline(partitions ...int32) (restore func()) {
	described, err := kmsg.NewPtrMetadataRequest().RequestWith(b.t.Context(), b.client())
	must(b.t, err)
	for _, offline := range partitions {
		for i := range described.Topics[0].Partitions {
			if p := &described.Topics[0].Partitions[i]; p.Partition == offline {
				p.Leader, p.ErrorCode = -1, kerr.LeaderNotAvailable.Code
			}
		}
	}

	var restored atomic.Bool
	b.ControlKey(int16(kmsg.Metadata), func(kmsg.Request) (kmsg.Response, error, bool) {
		b.KeepControl()
		return new(*described), nil, !restored.Load()
	})
	fault := b.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Fetch, kmsg.ListOffsets}, Partitions: partitions, Err: kerr.NotLeaderForPartition, Count: -1})
	return func() {
		restored.Store(true)
		fault.Remove()
	}
}

func TestOfflinePartitionHoldsUpNoOther(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	for _, when := range []string{"oldest", "now", "running"} {
		t.Run(when, func(t *testing.T) {
			t.Parallel()
			b := startBroker(t)
			b.growTo(2)
			n := b.Node(true) // its client looks for leaders more often
			if when == "running" {
				n.Start().Await("partitions", 2)
			}
			restore := b.takeOffline(1)
			if when != "running" {
				n.Settings["start"] = model.String(when)
				n.Start().Await("partitions", 2)
			}

			b.Produce("a")
			waittest.Until(t, "the other partition is read", func() bool { return len(n.Messages("message")) == 1 })
			must(t, n.Poll())
			n.Await("offline_partitions", 1)
			if lag := n.Named("lag"); lag.Quality != model.QualityNotRead {
				t.Errorf("the lag is %+v", lag)
			}

			restore()
			b.produce(b.client(), 1, "b")
			n.Expect([]string{"a", "b"})
			n.Await("offline_partitions", 0)
			n.Await("lag", 0)
		})
	}
}

func TestCrashAfterAPartitionIsBackRepeatsNothing(t *testing.T) {
	t.Parallel()
	b := startBroker(t)
	b.Produce("expired")
	b.Expire()
	b.Produce("a")
	restore := b.takeOffline(0)
	n := b.Node(true) // its client looks for leaders more often
	n.AfterWrite(func() error { return errIncomplete })
	n.Start()
	waittest.Until(t, "it has joined", func() bool { return n.Named("partitions").Value.Equal(model.Int64(1)) })
	if err := n.Poll(); err == nil || !strings.Contains(err.Error(), "all partitions are offline") {
		t.Errorf("the poll ended with %v", err)
	}

	restore()
	n.Fails("cannot be stored")
	b.Produce("b")
	n.Start().Expect([]string{"a", "b"})
	if gaps := n.Messages("gap"); len(gaps) > 0 {
		t.Errorf("it reports %q", gaps)
	}
}
