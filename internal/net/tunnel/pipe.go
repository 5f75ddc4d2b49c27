package tunnel

import (
	"context"
	"io"
	"net"
	"sync"

	"banyan/model"
)

// Pipe is one end of a session's stream. Chunks have offsets, so that calls may overtake each other,
// and a lost one stops the stream instead of leaving a gap in it.
type Pipe struct {
	near net.Conn // HTTP/2 has the other end

	mu        sync.Mutex // guards the fields below
	changed   *sync.Cond
	closed    bool
	put       int64  // the offset of the next chunk that comes in
	taken     int64  // the offset of outgoing
	outgoing  []byte // not yet taken
	readAhead int    // connections are not read while it has this many bytes
}

// maxOutgoing bounds outgoing against a peer that causes responses, and reads none.
const maxOutgoing = 3 << 20

var errClosed = model.Errorf(model.KindUnavailable, "the tunnel has ended")

// newPipe returns a pipe, and the connection whose bytes it carries.
func newPipe() (*Pipe, net.Conn) {
	near, far := net.Pipe()
	p := &Pipe{near: near, readAhead: minChunk}
	p.changed = sync.NewCond(&p.mu)
	go p.fill()
	return p, far
}

// await waits until ready holds. p.mu must be held.
func (p *Pipe) await(ctx context.Context, ready func() bool) error {
	defer context.AfterFunc(ctx, func() { p.change(func() {}) })()
	for !ready() {
		if p.closed {
			return errClosed
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		p.changed.Wait()
	}
	return nil
}

func (p *Pipe) change(do func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	do()
	p.changed.Broadcast()
}

func (p *Pipe) fill() {
	defer p.Close()
	buffer := make([]byte, 32<<10)
	for {
		n, err := p.near.Read(buffer)
		if err != nil {
			return
		}
		p.change(func() { p.outgoing = append(p.outgoing, buffer[:n]...) })

		p.mu.Lock()
		_ = p.await(context.Background(), func() bool { return len(p.outgoing) < maxOutgoing }) // the next Read fails too
		p.mu.Unlock()
	}
}

// pacedReader reads a connection only while the pipe's buffer has space, so that a bulk transfer
// does not delay the other connections.
type pacedReader struct {
	from io.Reader
	pipe *Pipe
}

func (r pacedReader) Read(data []byte) (int, error) {
	p := r.pipe
	p.mu.Lock()
	err := p.await(context.Background(), func() bool { return len(p.outgoing) < p.readAhead })
	maxBytes := min(len(data), p.readAhead)
	p.mu.Unlock()
	if err != nil {
		return 0, err
	}
	return r.from.Read(data[:maxBytes])
}

// Take waits for outgoing bytes, and returns up to maxBytes of them with their offset.
func (p *Pipe) Take(ctx context.Context, maxBytes int) (offset int64, data []byte, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if err := p.await(ctx, func() bool { return len(p.outgoing) > 0 }); err != nil {
		return 0, nil, err
	}

	n := min(maxBytes, len(p.outgoing))
	offset, data = p.taken, p.outgoing[:n:n]
	p.outgoing = p.outgoing[n:]
	p.taken += int64(n)
	p.readAhead = 2 * maxBytes
	p.changed.Broadcast()
	return offset, data, nil
}

// Put delivers incoming bytes, once those before their offset have been delivered.
func (p *Pipe) Put(ctx context.Context, offset int64, data []byte) error {
	p.mu.Lock()
	err := p.await(ctx, func() bool { return p.put >= offset })
	repeated := p.put > offset
	p.mu.Unlock()
	if err != nil {
		return err
	}
	if repeated {
		return model.Errorf(model.KindInvalid, "the bytes at offset %d have been received already", offset)
	}

	defer context.AfterFunc(ctx, p.Close)() // a part may have been delivered
	if _, err := p.near.Write(data); err != nil {
		return errClosed
	}
	p.change(func() { p.put += int64(len(data)) })
	return nil
}

// Close ends the stream, and resets the connections in it.
func (p *Pipe) Close() {
	_ = p.near.Close() // it never fails
	p.change(func() { p.closed = true })
}
