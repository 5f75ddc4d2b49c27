package kafka

import (
	"errors"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	// fetchBytes is how many compressed bytes a broker sends at a time, unless one batch is larger.
	fetchBytes = 1 << 20
	// fetchWait is how long a broker waits to fill a fetch. Even a small one costs a write and a commit.
	fetchWait = 250 * time.Millisecond
	// maxDecompressed limits one batch of a producer. It is also the budget between two polls.
	maxDecompressed = 32 << 20
)

// errOverBudget makes the client fetch a batch again later.
var errOverBudget = errors.New("too many decompressed records are waiting")

// budget limits what is decompressed ahead of the consumer. The client limits only single batches,
// and one fetch can hold a thousand that each expand to that limit.
type budget struct {
	codecs kgo.Decompressor
	spent  atomic.Int64
}

func newBudget() (*budget, error) {
	// The library offers its size-limited decompressor only through a client. This one never connects.
	client, err := kgo.NewClient(kgo.MaxDecompressBatchBytes(maxDecompressed), kgo.DisableClientMetrics())
	if err != nil {
		return nil, err
	}
	defer client.Close()

	codecs, found := client.OptValue(kgo.WithDecompressor).(kgo.Decompressor)
	if !found {
		return nil, errors.New("the Kafka client has no decompressor")
	}
	return &budget{codecs: codecs}, nil
}

// Decompress implements kgo.Decompressor.
func (b *budget) Decompress(compressed []byte, codec kgo.CompressionCodecType) ([]byte, error) {
	if b.spent.Load() >= maxDecompressed {
		return nil, errOverBudget
	}
	plain, err := b.codecs.Decompress(compressed, codec)
	if err != nil {
		// The checksum was right, so a retry is futile. Only with this error does the client say
		// where the batch ends.
		return nil, kgo.ErrMaxDecompress
	}
	b.spent.Add(int64(len(plain)))
	return plain, nil
}

func (b *budget) renew() { b.spent.Store(0) }
