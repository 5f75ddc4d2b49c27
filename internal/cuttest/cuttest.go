// Package cuttest stands between a client and a real server, and breaks the server's answers at each
// byte in turn. It owns that proxy, and checks that the client returns and allocates no more than is
// sensible. A panic in a goroutine of the client ends the test program, as it would end a node. It
// does not judge what the client makes of the answers.
package cuttest

import (
	"context"
	"os"
	"runtime"
	"sync"
	"testing"
	"time"

	"banyan/internal/seedtest"
)

const (
	// maxOffsets limits the bytes of an exchange at which it is broken, unless TRIALS is full. Of a
	// longer one, they are the first half of that number, and others that the seed chooses.
	maxOffsets = 1200
	// together is how many exchanges run at once. They mostly wait for a client's timeouts.
	together = 24
	// settle is how long a client gets to read up to the break, before its context ends.
	settle = 40 * time.Millisecond
	// quiet is how long a server is silent before an exchange counts as complete.
	quiet = 1500 * time.Millisecond
	// maxTalk is how long the answers of a server that is never silent count, from the first one on.
	maxTalk = 3 * time.Second
	// returnWithin is how long a client may take to return after its context has ended.
	returnWithin = time.Minute
	// maxGrowth is the memory that all clients together may take. A damaged length that a client
	// believes takes more, which ends a 32-bit node at once.
	maxGrowth = 1 << 30
)

// Server is the real server.
type Server struct {
	Network string // tcp, udp or unix
	Address string
	// Intact leaves out wrong values, for a server that is part of the operating system.
	Intact bool
	// Rewrite may change an answer, such as one that names the server's address instead of the proxy's.
	Rewrite func(answer []byte, proxy string) []byte
}

// Exchange talks to the server at an address, until it is done or ctx ends. It must be safe for concurrent use.
type Exchange func(ctx context.Context, address string) error

// AtEachByte runs an exchange whole, which must succeed, and then once for each byte of the answers and each fault.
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
	turns := make(chan struct{}, together)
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
