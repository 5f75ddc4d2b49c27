package connlimit

import (
	"bytes"
	"crypto/tls"
	"encoding/binary"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"banyan/internal/fault"
)

// The token bucket for HTTP/2 frames and HTTP/1.1 requests from one source, across all its
// connections. costOf gives the cost of a frame. Bytes written to the source earn tokens back,
// because a client that receives a lot must also acknowledge a lot.
const (
	frameRate     = 15_000 // tokens per second
	frameBurst    = 20_000
	bytesPerToken = 256 // bytes written to earn one token
	maxBuckets    = 4096
	frameHeader   = 9
)

// The HTTP/2 frame types that have their own cost, and the PADDED flag.
const (
	frameData    = 0x0
	frameHeaders = 0x1
	frameReset   = 0x3
	flagPadded   = 0x8
)

// Unusually long frames other than DATA also cost by length: one byte of compressed headers can
// expand to 4 KiB, and every six bytes of SETTINGS are a setting to apply.
const (
	usualLength = 1 << 10
	lengthCost  = 128 // each this many extra bytes cost one token
)

// costOf returns a frame's cost in tokens. HEADERS starts a request, which is most of the work.
// DATA is cheap, unless it is empty. RST_STREAM is expensive, because a cancelled request wastes
// work and leaves more state behind than a response would.
func costOf(kind, flags byte, length int) float64 {
	long := float64(max(0, length-usualLength)) / lengthCost
	switch {
	case kind == frameHeaders:
		return 2 + long
	case kind == frameReset:
		return 12 + long
	case kind != frameData:
		return 1 + long
	case length == 0 || flags&flagPadded != 0 && length <= 256:
		return 1
	case length < 256:
		return 0.25
	}
	return 0
}

// costOfText returns the cost of one read of HTTP/1.1. Each empty line ends a request header, which
// costs more than an HTTP/2 request; the response earns half of it back. A fixed cost per read
// covers empty lines that are split across reads.
func costOfText(p []byte) float64 {
	if len(p) == 0 {
		return 0
	}
	return 0.25 + 4*float64(bytes.Count(p, []byte("\n\r\n"))+bytes.Count(p, []byte("\n\n")))
}

// Frames rate-limits the frames of a set of connections, by source. A source that exceeds the rate
// is read more slowly. No connection is closed for it.
type Frames struct {
	mu      sync.Mutex // guards buckets
	buckets map[string]*tokenBucket
	paced   atomic.Uint64
}

// NewFrames returns a frame rate limiter.
func NewFrames() *Frames { return &Frames{buckets: make(map[string]*tokenBucket)} }

// Paced returns the number of reads that were delayed.
func (f *Frames) Paced() uint64 { return f.paced.Load() }

func (f *Frames) tokenBucket(source string) *tokenBucket {
	f.mu.Lock()
	defer f.mu.Unlock()
	p := f.buckets[source]
	if p == nil {
		if len(f.buckets) >= maxBuckets { // full buckets can be dropped, because new ones start full
			for other, bucket := range f.buckets {
				if bucket.full(time.Now()) {
					delete(f.buckets, other)
				}
			}
		}
		p = &tokenBucket{tokens: frameBurst, refilled: time.Now()}
		f.buckets[source] = p
	}
	return p
}

// tokenBucket is the token bucket of one source.
type tokenBucket struct {
	mu       sync.Mutex // guards the fields below
	tokens   float64
	refilled time.Time
}

func (p *tokenBucket) refill(now time.Time) {
	p.tokens = min(frameBurst, p.tokens+frameRate*now.Sub(p.refilled).Seconds())
	p.refilled = now
}

func (p *tokenBucket) full(now time.Time) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.refill(now)
	return p.tokens >= frameBurst
}

// spend deducts cost and returns how long to wait until the balance is no longer negative.
func (p *tokenBucket) spend(cost float64, now time.Time) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.refill(now)
	p.tokens -= cost
	if p.tokens >= 0 {
		return 0
	}
	return time.Duration(-p.tokens / frameRate * float64(time.Second))
}

// credit adds the tokens that n written bytes earn.
func (p *tokenBucket) credit(n int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.tokens = min(frameBurst, p.tokens+float64(n)/bytesPerToken)
}

// clientPreface precedes an HTTP/2 client's first frame. Anything else is treated as HTTP/1.1.
const clientPreface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"

// Framed is a connection above TLS whose incoming frames are rate-limited: Read delays its return
// until the frames are paid for. It deliberately hides the *tls.Conn, because net/http would
// otherwise use that directly and bypass the limit.
type Framed struct {
	net.Conn
	below       *tls.Conn
	gather      *Gathered // the layer below TLS; nil if there is none
	frames      *Frames
	tokenBucket *tokenBucket
	closed      <-chan struct{}

	// Used only by the reader.
	preface  string // the part of the preface not yet read
	notHTTP2 bool   // this is not HTTP/2
	skip     int    // bytes until the next header
	header   [frameHeader]byte
	have     int // bytes of header read so far
}

// Wrap rate-limits what source sends over conn. client is true if this end is the HTTP/2 client.
// closed must be closed when the connection is.
func (f *Frames) Wrap(conn *tls.Conn, source string, client bool, closed <-chan struct{}) *Framed {
	c := &Framed{gather: gatheredBelow(conn), Conn: conn, below: conn, frames: f, tokenBucket: f.tokenBucket(source), closed: closed, preface: clientPreface}
	if client {
		c.preface = ""
	}
	return c
}

// NetConn returns the connection below TLS.
func (c *Framed) NetConn() net.Conn { return c.below.NetConn() }

// CloseWrite shuts down the writing side of the connection.
func (c *Framed) CloseWrite() error { return c.below.CloseWrite() }

// Close closes the connection. TLS first sends close_notify, which can wait 5 s behind a blocked
// write. It skips that when it knows of a write in progress, but it cannot see a gathered one, so
// that case bypasses TLS. Otherwise a server, which closes connections one by one, would be slow to
// stop.
func (c *Framed) Close() error {
	if c.gather != nil && c.gather.writing.Load() {
		return c.gather.Close()
	}
	return c.Conn.Close()
}

// Read implements net.Conn.
func (c *Framed) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	cost := c.count(p[:n])
	if cost == 0 || fault.Planted(fault.FramesUnpaced) {
		return n, err
	}
	if wait := c.tokenBucket.spend(cost, time.Now()); wait > 0 {
		c.frames.paced.Add(1)
		timer := time.NewTimer(wait)
		defer timer.Stop()
		select {
		case <-timer.C:
		case <-c.closed:
		}
	}
	return n, err
}

// Write implements net.Conn.
func (c *Framed) Write(p []byte) (int, error) {
	n, err := c.write(p)
	c.tokenBucket.credit(n)
	return n, err
}

func (c *Framed) write(p []byte) (int, error) {
	if len(p) <= recordBytes || c.gather == nil {
		return c.Conn.Write(p)
	}
	c.gather.begin()
	n, err := c.Conn.Write(p)
	if failed := c.gather.end(); failed != nil {
		return 0, failed
	}
	return n, err
}

// count returns the cost of the frames that begin in p.
func (c *Framed) count(p []byte) (cost float64) {
	p = c.stripPreface(p)
	if c.notHTTP2 {
		return costOfText(p)
	}
	for len(p) > 0 {
		if c.skip > 0 {
			n := min(c.skip, len(p))
			c.skip -= n
			p = p[n:]
			continue
		}
		n := copy(c.header[c.have:], p)
		c.have += n
		p = p[n:]
		if c.have < frameHeader {
			break
		}
		c.have = 0
		length := int(binary.BigEndian.Uint32(c.header[:4]) >> 8)
		c.skip = length
		cost += costOf(c.header[3], c.header[4], length)
	}
	return cost
}

// stripPreface strips the HTTP/2 preface from p, or notes that the protocol is not HTTP/2.
func (c *Framed) stripPreface(p []byte) []byte {
	if c.notHTTP2 {
		return p
	}
	n := min(len(c.preface), len(p))
	if string(p[:n]) != c.preface[:n] {
		c.notHTTP2 = true
		return p
	}
	c.preface = c.preface[n:]
	return p[n:]
}
