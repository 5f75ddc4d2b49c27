package tunnel

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// line is one direction of a link, with a queue before it.
type line struct {
	rate  float64 // bytes a second
	delay time.Duration

	mu    sync.Mutex
	free  time.Time
	worst time.Duration // the longest that anything would have queued
}

func (l *line) pass(bytes int) {
	l.mu.Lock()
	queued := max(0, time.Until(l.free)) + time.Duration(float64(bytes+1200)/l.rate*float64(time.Second))
	l.free, l.worst = time.Now().Add(queued), max(l.worst, queued)
	l.mu.Unlock()
	time.Sleep(queued + l.delay + rand.N(5*time.Millisecond)) // calls overtake each other
}

func (l *line) longest() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.worst
}

// way makes the calls of a session over two lines.
type way struct {
	site     *Pipe
	up, down *line
}

func (w way) Write(ctx context.Context, offset int64, data []byte) error {
	w.up.pass(len(data))
	defer w.down.pass(0)
	return w.site.Put(ctx, offset, data)
}

func (w way) Read(ctx context.Context, most int) (Chunk, error) {
	w.up.pass(0)
	poll, stop := context.WithTimeout(ctx, PollTime)
	defer stop()
	began := time.Now()
	offset, data, err := w.site.Take(poll, most)
	if errors.Is(err, context.DeadlineExceeded) {
		err = nil
	}
	waited := time.Since(began)
	w.down.pass(len(data))
	return Chunk{offset, data, waited}, err
}

// end is one end of a connection whose directions close separately.
type end struct {
	*io.PipeReader
	*io.PipeWriter
}

func (e end) CloseWrite() error { return e.PipeWriter.Close() }

func (e end) Close() error {
	e.PipeWriter.CloseWithError(io.ErrUnexpectedEOF) // unless it has ended in order
	return e.PipeReader.Close()
}

func connection() (a, b end) {
	a.PipeReader, b.PipeWriter = io.Pipe()
	b.PipeReader, a.PipeWriter = io.Pipe()
	return a, b
}

// open returns a function that connects to a device through a new session.
func open(t *testing.T, up, down *line, device func(end)) (connect func() end, site *Pipe) {
	site = Serve(func(context.Context) (Conn, error) {
		near, far := connection()
		go device(far)
		return near, nil
	})
	client := start(t, way{site, up, down})
	return func() end {
		near, far := connection()
		go func() { _ = client.Carry(t.Context(), far) }() // the test sees the outcome at near
		return near
	}, site
}

func start(t *testing.T, w way) *Client {
	client, err := NewClient(t.Context(), w)
	if err != nil {
		t.Fatal(err)
	}
	go client.Run(t.Context(), func(error) {})
	t.Cleanup(func() {
		w.site.Close()
		time.Sleep(time.Minute)
	})
	return client
}

func lines(bitsPerSecond float64, roundTrip time.Duration) (up, down *line) {
	return &line{rate: bitsPerSecond / 8, delay: roundTrip / 2}, &line{rate: bitsPerSecond / 8, delay: roundTrip / 2}
}

func noise(n int) []byte {
	data := make([]byte, n)
	_, _ = rand.NewChaCha8([32]byte{byte(n)}).Read(data)
	return data
}

func echo(c end) {
	_, _ = io.Copy(c, c)
	_ = c.CloseWrite()
}

func send(c end, data []byte) {
	_, _ = c.Write(data)
	_ = c.CloseWrite()
}

// TestCopyLeavesRoomForAlerts copies for about a minute in each direction, alone and beside another session.
func TestCopyLeavesRoomForAlerts(t *testing.T) {
	for _, c := range []struct {
		bits      float64
		roundTrip time.Duration
		sessions  int
	}{{2e6, 10 * time.Millisecond, 1}, {2e6, 100 * time.Millisecond, 1}, {2e6, 600 * time.Millisecond, 1}, {2e6, 50 * time.Millisecond, 2}, {512e3, 80 * time.Millisecond, 1}} {
		for _, upload := range []bool{false, true} {
			synctest.Test(t, func(t *testing.T) {
				up, down := lines(c.bits, c.roundTrip)
				data, began := noise(int(c.bits/8*50)/c.sessions), time.Now()
				var copies sync.WaitGroup
				receive := func(from end) {
					defer copies.Done()
					if got, err := io.ReadAll(from); err != nil || !bytes.Equal(got, data) {
						t.Errorf("%+v: %d of %d bytes arrived: %v", c, len(got), len(data), err)
					}
				}
				user, device := receive, func(to end) { send(to, data) }
				if upload {
					user, device = device, user
				}
				for range c.sessions {
					copies.Add(1)
					connect, _ := open(t, up, down, device)
					go user(connect())
					time.Sleep(5 * time.Second)
				}
				copies.Wait()

				took, queued := time.Since(began), max(up.longest(), down.longest())
				// A chunk takes up to targetDelay, so the lanes cannot fill a link with a longer round trip.
				if took.Seconds() > 85*max(1, c.roundTrip.Seconds()/(Lanes*targetDelay).Seconds()) || queued > 250*time.Millisecond {
					t.Errorf("%+v, upload %v: what the link carries in 50s took %s, and queued for %s", c, upload, took, queued)
				}
			})
		}
	}
}

func TestSessionCarriesManyConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		up, down := lines(100e6, 20*time.Millisecond)
		connect, site := open(t, up, down, echo)
		for range MaxConnections - 1 { // these never read, which stalls both directions
			stalled := connect()
			go send(stalled, noise(2<<20))
			defer stalled.Close()
		}
		time.Sleep(time.Minute)

		var all sync.WaitGroup
		for i := range MaxConnections + 10 {
			all.Go(func() {
				c, data := connect(), noise(10_000+i)
				go send(c, data)
				if got, err := io.ReadAll(c); err != nil || !bytes.Equal(got, data) {
					t.Errorf("connection %d: %d bytes came back: %v", i, len(got), err)
				}
			})
		}
		defer time.AfterFunc(time.Minute, site.Close).Stop()
		all.Wait()
	})
}

// TestPartIsNeverTakenForTheWhole cuts a transfer at the device, and at the session.
func TestPartIsNeverTakenForTheWhole(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		up, down := lines(2e6, 20*time.Millisecond)
		connect, _ := open(t, up, down, func(c end) {
			_, _ = c.Write([]byte("half"))
			_ = c.Close()
		})
		if got, err := io.ReadAll(connect()); err == nil {
			t.Errorf("a reset by the device ended in order after %q", got)
		}

		atDevice := make(chan error)
		connect, site := open(t, up, down, func(c end) {
			_, err := io.ReadAll(c)
			atDevice <- err
		})
		c := connect()
		time.AfterFunc(time.Second, site.Close)
		if _, err := io.ReadAll(c); err == nil || <-atDevice == nil {
			t.Errorf("the end of the session ended a side in order: %v", err)
		}
	})
}

func TestFailedConnectionSaysWhy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		up, down := lines(2e6, 20*time.Millisecond)
		client := start(t, way{Serve(func(context.Context) (Conn, error) { return nil, errors.New("connection refused") }), up, down})
		_, local := connection()
		if err := client.Carry(t.Context(), local); err == nil || !strings.Contains(err.Error(), "connection refused") {
			t.Error(err)
		}
	})
}

// FuzzStream sends a site any bytes after the preface of HTTP/2. Nothing of it may outlive the session.
func FuzzStream(f *testing.F) {
	const settings = "\x00\x00\x00\x04\x00\x00\x00\x00\x00"
	f.Add([]byte(settings+"\x00\x00\x0c\x01\x04\x00\x00\x00\x01\x42\x07CONNECT\x41\x01d"+"\x00\x00\x02\x00\x01\x00\x00\x00\x01hi"), uint16(7))
	f.Add([]byte(settings+"\x00\x00\x03\x01\x05\x00\x00\x00\x01\x82\x84\x86"), uint16(0))
	f.Fuzz(func(t *testing.T, stream []byte, most uint16) {
		synctest.Test(t, func(t *testing.T) {
			site := Serve(func(context.Context) (Conn, error) {
				near, far := connection()
				go echo(far)
				return near, nil
			})
			ctx, stop := context.WithTimeout(t.Context(), time.Minute)
			defer stop()
			go func() { _ = site.Put(ctx, 0, append([]byte("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"), stream...)) }()

			for next := int64(0); ; {
				offset, data, err := site.Take(ctx, int(most)+1)
				if err != nil {
					break
				}
				if offset != next || len(data) > int(most)+1 {
					t.Fatalf("%d bytes at %d, after %d", len(data), offset, next)
				}
				next += int64(len(data))
			}
			site.Close()
			time.Sleep(time.Minute)
		})
	})
}
