package connlimit

import (
	"net"
	"sync"
	"sync/atomic"
)

// Gathered is a connection below TLS that can send several TLS records in one system call. TLS
// writes each record, of at most 16 KiB, separately, and each wakes the receiver. A full HTTP/2
// frame is nine bytes longer than a record, so it would always take two writes.
type Gathered struct {
	net.Conn
	mu      sync.Mutex // guards the fields below; held during a flush, to keep writes in order
	records *[]byte    // buffered records; nil when not buffering
	err     error      // permanent write error: part of a record may be lost

	writing atomic.Bool // a flush is in progress, and may block on the peer indefinitely
}

// recordBytes is the maximum payload of a TLS record.
const recordBytes = 16 << 10

// maxPooledBytes is the capacity in bytes of the largest buffer that is reused.
const maxPooledBytes = 256 << 10

var recordMemory = sync.Pool{New: func() any { return new([]byte) }}

// Gather wraps conn in a Gathered.
func Gather(conn net.Conn) *Gathered { return &Gathered{Conn: conn} }

// gatheredBelow returns the Gathered at any depth below conn, or nil if there is none.
func gatheredBelow(conn net.Conn) *Gathered {
	for {
		if g, ok := conn.(*Gathered); ok {
			return g
		}
		above, ok := conn.(interface{ NetConn() net.Conn })
		if !ok {
			return nil
		}
		conn = above.NetConn()
	}
}

// Write writes a record, or buffers it between begin and end.
func (g *Gathered) Write(p []byte) (int, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.err != nil {
		return 0, g.err
	}
	if g.records != nil {
		*g.records = append(*g.records, p...)
		return len(p), nil
	}
	return g.Conn.Write(p)
}

// begin starts buffering records.
func (g *Gathered) begin() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.records == nil {
		g.records = recordMemory.Get().(*[]byte)
	}
}

// end writes the buffered records and stops buffering.
func (g *Gathered) end() error {
	g.mu.Lock()
	defer g.mu.Unlock()
	all := g.records
	if all == nil {
		return g.err
	}
	g.records = nil
	if len(*all) > 0 && g.err == nil {
		g.writing.Store(true)
		_, g.err = g.Conn.Write(*all)
		g.writing.Store(false)
	}
	if cap(*all) <= maxPooledBytes {
		*all = (*all)[:0]
		recordMemory.Put(all)
	}
	return g.err
}
