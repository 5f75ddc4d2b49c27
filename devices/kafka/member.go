package kafka

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"banyan/devices"
	"banyan/devices/internal/consumer"
)

// leaveTimeout keeps a silent broker from delaying a stop.
const leaveTimeout = 2 * time.Second

// mark is the consumer's checkpoint. It is stored together with each batch of events.
type mark struct {
	consumer.Progress

	// Instance is the static member ID, with which a restarted node gets its partitions back.
	Instance string `json:"instance"`
	// Started is the group and topic to which the setting start has been applied.
	Started string `json:"started"`
	// Claim is the claim of the assignment that stored the batch, and Positions are the positions
	// after the batch. A position is valid only while its partition's commit still has this claim.
	Claim     string             `json:"claim"`
	Positions map[int32]position `json:"positions"`
	// Batches counts the stored batches. Each commit includes the count, so a higher count in a commit
	// shows that this node's data were rolled back.
	Batches uint64 `json:"batches"`
	// Offsets has, for each partition, an offset up to which the group had certainly read.
	Offsets []int64 `json:"offsets"`
}

// member is one run of a device in its group. It stores a batch, commits it, and only then stores
// the next or lets the group rebalance. So at most one batch is ever stored but not committed.
type member struct {
	*device
	publish   devices.Publisher
	client    *kgo.Client
	budget    *budget
	fail      context.CancelCauseFunc // ends the run from a callback
	restoreID string                  // see consumer.LastRestore

	mu          sync.Mutex // guards the rest, which the client's callbacks use too
	batch       *consumer.Batch
	mark        mark
	assignment  *assignment
	pending     map[int32]position // the positions after the records in batch
	uncommitted bool               // the stored mark may be ahead of the group
	ended       bool
}

// Stream consumes the partitions that the group assigns to this node.
func (d *device) Stream(ctx context.Context, publish devices.Publisher) error {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	m := &member{device: d, publish: publish, fail: fail, batch: d.NewBatch(publish), pending: map[int32]position{}}
	if err := m.restore(ctx); err != nil {
		return err
	}

	connected, disconnect := context.WithCancel(context.WithoutCancel(ctx))
	defer disconnect()
	if err := m.join(connected); err != nil {
		d.setAssigned(0)
		return err
	}
	err := m.consume(ctx)
	disconnect()
	m.client.CloseAllowingRebalance()
	d.setAssigned(0)

	m.leave(ctx, err)
	return d.failure(cmp.Or(context.Cause(ctx), err))
}

// restore loads the mark and stores it again, so that a node with a full disk stays out of the group.
func (m *member) restore(ctx context.Context) (err error) {
	if m.mark, err = consumer.LoadMark[mark](ctx, m.publish); err != nil {
		return err
	}
	if m.mark.Instance == "" {
		m.mark.Instance = "banyan-" + rand.Text()
	}
	m.restoreID = m.lastRestore.ID(ctx)
	m.uncommitted = len(m.mark.Positions) > 0
	return m.batch.Store(ctx, m.mark)
}

func (m *member) join(ctx context.Context) (err error) {
	if m.budget, err = newBudget(); err != nil {
		return err
	}
	revoked := func(context.Context, *kgo.Client, map[string][]int32) { m.setJoining() }
	m.setJoining()

	m.mu.Lock() // the callbacks use m.client
	defer m.mu.Unlock()
	m.client, err = m.cluster.Client(ctx, kgo.WithContext(ctx),
		kgo.ConsumeTopics(m.topic), kgo.ConsumerGroup(m.Group), kgo.InstanceID(m.mark.Instance),
		kgo.SessionTimeout(m.session), kgo.HeartbeatInterval(min(time.Second, m.session/5)), kgo.RebalanceTimeout(max(time.Minute, m.session)),
		kgo.Balancers(kgo.RoundRobinBalancer()), kgo.BlockRebalanceOnPoll(), kgo.DisableAutoCommit(),
		kgo.OnPartitionsAssigned(m.joined), kgo.AdjustFetchOffsetsFn(m.assign), kgo.OnPartitionsRevoked(revoked),
		kgo.MetadataMinAge(time.Second), kgo.MetadataMaxAge(min(time.Minute, m.session)), // finds new partitions
		kgo.ConsumeResetOffset(kgo.NoResetOffset()), // the client would skip a gap silently
		// Without the markers of transactions, the commits would never reach a partition's end.
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.KeepControlRecords(),
		kgo.FetchMaxBytes(fetchBytes), kgo.FetchMinBytes(fetchBytes/4), kgo.FetchMaxWait(fetchWait), kgo.WithDecompressor(m.budget),
	)
	return err
}

// joined handles an empty assignment, for which the client does not call assign.
func (m *member) joined(ctx context.Context, _ *kgo.Client, assigned map[string][]int32) {
	if len(assigned[m.topic]) > 0 {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.uncommitted = false
	if m.ended {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, consumer.RequestTimeout)
	defer cancel()
	if _, _, err := m.inspect(ctx); err != nil && !errors.Is(ctx.Err(), context.Canceled) {
		m.fail(err)
		return
	}
	m.setAssigned(0)
	m.reportAssigned(m.publish)
}

// leave leaves the group, so that the partitions are reassigned at once. It stays in the group if the
// next owner would repeat a batch. The partitions then wait for this node until its session
// expires, as they also do if leaving fails.
func (m *member) leave(ctx context.Context, cause error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.batch.InDoubt() {
		return
	}
	if errors.Is(cause, kerr.FencedInstanceID) { // a copy of this node is in the group
		m.mark.Instance = ""
		_ = m.NewBatch(m.publish).Store(ctx, m.mark) // if this fails, the next conflict tries again
		return
	}
	if m.uncommitted {
		return
	}
	if len(m.mark.Positions) > 0 {
		m.mark.Positions = nil
		_ = m.NewBatch(m.publish).Store(ctx, m.mark) // optional: it lets the next run leave before its first commit
	}

	// Use a new client. The member's own has been closed, since it would join again.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), leaveTimeout)
	defer cancel()
	client, err := m.cluster.Client(ctx, kgo.WithContext(ctx), kgo.RequestRetries(2))
	if err != nil {
		return
	}
	defer client.Close()
	request := kmsg.NewPtrLeaveGroupRequest()
	request.Group = m.Group
	request.Members = []kmsg.LeaveGroupRequestMember{{InstanceID: &m.mark.Instance}}
	_, _ = request.RequestWith(ctx, client)
}
