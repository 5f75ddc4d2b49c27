package tunnel

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"
	"time"

	"banyan/model"
)

// Chunk is the answer to a read.
type Chunk struct {
	Offset int64
	Data   []byte        // empty after PollTime
	Waited time.Duration // how long the site waited for the data
}

// Calls are the calls of an open session. They are made concurrently.
type Calls interface {
	Read(ctx context.Context, maxBytes int) (Chunk, error)
	Write(ctx context.Context, offset int64, data []byte) error
}

// callTime is how long a call may take. The site ends a session long before that.
const callTime = 2 * IdleTime

// Client is the user's end of a session.
type Client struct {
	calls    Calls
	pipe     *Pipe
	conn     *http.ClientConn
	up, down *pacer
	flowing  chan struct{} // wakes the lanes that have stopped reading
}

// NewClient makes the end of a session that has been opened. Nothing is sent until it runs.
func NewClient(ctx context.Context, calls Calls) (*Client, error) {
	pipe, stream := newPipe()
	transport := &http.Transport{DisableCompression: true}
	transport.DialContext = func(context.Context, string, string) (net.Conn, error) { return stream, nil }
	transport.Protocols, transport.HTTP2 = settings()
	conn, err := transport.NewClientConn(ctx, "http", "device:1")
	if err != nil {
		pipe.Close()
		return nil, err
	}
	return &Client{calls: calls, pipe: pipe, conn: conn, up: newPacer(), down: newPacer(), flowing: make(chan struct{}, 1)}, nil
}

// Run moves the session's bytes until a call fails or ctx ends. Its first call of ended gives the cause.
// That call comes before the connections are reset, so that their errors do not hide the cause.
func (c *Client) Run(ctx context.Context, ended func(error)) {
	defer c.pipe.Close()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	repeat := func(step func() error) {
		err := step()
		for err == nil {
			err = step()
		}
		ended(err)
		stop()
	}

	var lanes sync.WaitGroup
	for lane := range Lanes {
		lanes.Go(func() { repeat(func() error { return c.write(ctx, lane) }) })
		lanes.Go(func() { repeat(func() error { return c.read(ctx, lane) }) })
	}
	lanes.Wait()
}

func (c *Client) write(ctx context.Context, lane int) error {
	maxBytes := c.up.chunk(ctx, lane)
	offset, data, err := c.pipe.Take(ctx, maxBytes)
	if err != nil {
		return err
	}

	ctx, stop := context.WithTimeout(ctx, callTime)
	defer stop()
	began := time.Now()
	err = c.calls.Write(ctx, offset, data)
	c.up.observe(time.Since(began), len(data) == maxBytes)
	return err
}

// read reads one chunk. While nothing comes, only the first lane polls.
func (c *Client) read(ctx context.Context, lane int) error {
	maxBytes := c.down.chunk(ctx, lane)
	bounded, stop := context.WithTimeout(ctx, callTime)
	defer stop()
	began := time.Now()
	chunk, err := c.calls.Read(bounded, maxBytes)
	if err != nil {
		return err
	}
	c.down.observe(max(0, time.Since(began)-chunk.Waited), len(chunk.Data) == maxBytes)

	if len(chunk.Data) > 0 {
		select {
		case c.flowing <- struct{}{}:
		default:
		}
		return c.pipe.Put(bounded, chunk.Offset, chunk.Data)
	}
	if lane > 0 {
		select {
		case <-c.flowing:
		case <-ctx.Done():
		}
	}
	return ctx.Err()
}

// Carry connects local to the device until both sides have ended, and closes it. It resets local if the
// connection fails, and returns why.
func (c *Client) Carry(ctx context.Context, local Conn) error {
	if err := c.carry(ctx, local); err != nil {
		abort(local)
		return err
	}
	return local.Close()
}

func (c *Client) carry(ctx context.Context, local Conn) error {
	// Closing a request's body waits for a pending read of it. With an io.Pipe in between, that read ends
	// whatever type local has.
	body, feed := io.Pipe()
	go func() {
		_, err := io.Copy(feed, pacedReader{local, c.pipe})
		feed.CloseWithError(err)
	}()
	request := &http.Request{Method: http.MethodConnect, URL: &url.URL{Scheme: "http", Host: "device:1"}, Header: http.Header{}, Body: body, ContentLength: -1}
	answer, err := c.conn.RoundTrip(request.WithContext(ctx))
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		reason, _ := io.ReadAll(io.LimitReader(answer.Body, 1<<10)) // a part of it will do
		return model.Errorf(model.KindUnavailable, "%s", strings.TrimSpace(string(reason)))
	}

	chunks := bufio.NewReaderSize(answer.Body, 64<<10)
	if _, err := io.Copy(local, httputil.NewChunkedReader(chunks)); err != nil {
		return err
	}
	_ = local.CloseWrite()               // it may have closed both sides
	_, err = io.Copy(io.Discard, chunks) // the answer ends when the device has got everything
	return err
}
