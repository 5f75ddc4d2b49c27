// Package cuttest is a fault-injecting proxy between a client and a real server. It cuts or corrupts
// the server's responses at each byte offset in turn, and checks that the client returns and does not
// allocate too much memory. A panic in a goroutine of the client ends the test program, as it would
// end a node. It does not check how the client interprets the responses.
package cuttest

import (
	"context"
	"os"
	"runtime"
	"sync"
	"testing"
	"time"

	"banyan/internal/testing/seedtest"
)

const (
	// maxOffsets limits the offsets at which a fault is injected, unless TRIALS is full. In a longer
	// exchange, half of them are its first bytes, and the seed chooses the others.
	maxOffsets = 1200
	// concurrency is how many exchanges run at once. They mostly wait for a client's timeouts.
	concurrency = 24
	// settleTime is how long a client gets to read up to the fault, before its context ends.
	settleTime = 40 * time.Millisecond
	// idleTime is how long a server must be silent before an exchange counts as complete.
	idleTime = 1500 * time.Millisecond
	// maxStreamTime ends an exchange with a server that is never silent. It counts from the first response.
	maxStreamTime = 3 * time.Second
	// returnWithin is how long a client may take to return after its context has ended.
	returnWithin = time.Minute
	// maxGrowth is the memory that all clients together may take. A client that trusts a corrupted
	// length field takes more, which would crash a 32-bit node at once.
	maxGrowth = 1 << 30
)

// Server is the real server.
type Server struct {
	Network string // tcp, udp or unix
	Address string
	// Intact leaves out the fault that corrupts bytes, for a server that is part of the operating system.
	Intact bool
	// Rewrite may change an answer, such as one that names the server's address instead of the proxy's.
	Rewrite func(answer []byte, proxy string) []byte
}

// Exchange talks to the server at an address, until it is done or ctx ends. It must be safe for concurrent use.
type Exchange func(ctx context.Context, address string) error

// AtEachByte runs an exchange without faults, which must succeed. It then runs it once for each
// combination of a fault and a byte offset in the responses.
func AtEachByte(t *testing.T, server Server, exchange Exchange) {
	t.Helper()
	length, err := run(t, server, exchange, none, 0)
	if err != nil || length == 0 {
		t.Fatalf("without a fault, the server sends %d bytes, and the exchange ends with %v", length, err)
	}

	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	offsets := offsetsIn(t, length)
	t.Logf("breaking %d of %d bytes", len(offsets), length)

	faults := []fault{stall, hangUp, damage}
	if server.Intact {
		faults = faults[:2]
	}
	var running sync.WaitGroup
	turns := make(chan struct{}, concurrency)
	for _, offset := range offsets {
		for _, f := range faults {
			turns <- struct{}{}
			running.Go(func() {
				defer func() { <-turns }()
				_, _ = run(t, server, exchange, f, offset)
			})
		}
	}
	running.Wait()

	runtime.ReadMemStats(&after)
	if grown := after.Sys - before.Sys; grown > maxGrowth {
		t.Errorf("the client has taken %d MiB of memory", grown>>20)
	}
}

func offsetsIn(t *testing.T, length int) []int {
	offsets := make([]int, length)
	for i := range offsets {
		offsets[i] = i
	}
	if length <= maxOffsets || os.Getenv("TRIALS") == "full" {
		return offsets
	}

	later := offsets[maxOffsets/2:]
	seedtest.Rand(t).Shuffle(len(later), func(i, j int) { later[i], later[j] = later[j], later[i] })
	return offsets[:maxOffsets]
}

// run runs one exchange, and returns the number of bytes that the server has sent.
func run(t *testing.T, server Server, exchange Exchange, f fault, offset int) (int, error) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	p, err := listen(t, server, f, offset, cancel)
	if err != nil {
		t.Error(err)
		return 0, err
	}
	defer p.close()

	ended := make(chan error, 1)
	go func() { ended <- exchange(ctx, p.address) }()
	select {
	case err = <-ended:
		return p.count(), err
	case <-ctx.Done():
	}

	length := p.count()
	select {
	case err = <-ended:
	case <-time.After(returnWithin):
		t.Errorf("with a peer that %s at byte %d, the client does not return when its context ends", f, offset)
	}
	return length, err
}
