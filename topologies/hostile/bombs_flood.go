package hostile

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"

	"banyan/pki"
	"banyan/proto/linkv1"
	"banyan/proto/modelv1"
)

// floodBombs returns floods of messages that are each valid.
func floodBombs() []*Bomb {
	return []*Bomb{
		{Name: "sessions without end", Sends: "300 sessions on one connection", Reason: "exports at most", Aims: []string{"ConsumerFrame.hello"}, call: func(c *Calling) error {
			ends := make(chan error, 300)
			for range cap(ends) {
				t, err := c.Talk(c.hello())
				if err != nil {
					return err
				}
				go func() { ends <- t.End() }()
			}
			for range cap(ends) {
				if err := <-ends; err != nil && strings.Contains(err.Error(), "exports at most") {
					return err
				}
			}
			return nil
		}},
		{Name: "streams that say nothing", Sends: "1,000 streams on which nothing is said", Aims: []string{"ConsumerFrame"}, call: func(c *Calling) error {
			c.record(&linkv1.ConsumerFrame{}) // recorded, but not sent
			for range 1000 {
				if _, err := c.Talk(nil); err != nil {
					return err
				}
			}
			return c.holdStreams()
		}},
		{Name: "connections without end", Sends: "500 connections at once, each with a session", Aims: []string{"ConsumerFrame.hello"}, call: func(c *Calling) error {
			var work sync.WaitGroup
			ctx, cancel := context.WithTimeout(c.ctx, Within)
			defer cancel()
			slots := make(chan struct{}, 16)
			for range 500 {
				work.Go(func() {
					slots <- struct{}{}
					other, err := c.Peer.call(ctx, pki.ProtocolConsumer)
					<-slots
					if err != nil {
						return
					}
					defer other.Close()
					if _, err := other.Talk(other.hello()); err == nil {
						<-ctx.Done()
					}
				})
			}
			work.Wait()
			return nil
		}},
		{Name: "never reads", Sends: "a session of which nothing is read, with 60 streams beside", Deaf: true, Aims: []string{"ConsumerFrame.hello"}, call: func(c *Calling) error {
			for range 60 {
				if _, err := c.Talk(c.hello()); err != nil {
					return err
				}
			}
			return c.holdStreams()
		}},
		{Name: "requests at once", Sends: "1,000 requests, 64 at once, each with as large a table as there may be", Aims: []string{"ExecuteRequest.set", "Table"}, call: func(c *Calling) error {
			return c.floodSets(wideTable(2, 64_000))
		}},
		{Name: "large requests at once", Sends: "1,000 requests, 64 at once, each with a table of 3 MiB", Aims: []string{"ExecuteRequest.set", "Table"}, call: func(c *Calling) error {
			value := wideTable(2, 60_000)
			value.GetTable().Columns[0].Name = strings.Repeat("x", 2<<20)
			return c.floodSets(value)
		}},
		{Name: "questions at once", Sends: "20,000 questions as fast as they go", Aims: []string{"ExplainRequest"}, call: func(c *Calling) error {
			q := &linkv1.ExplainRequest{Path: "/system", Principal: &linkv1.Principal{Person: "x"}}
			c.record(q)
			return c.concurrently(20_000, func(int) error {
				_, err := c.Link.Explain(c.ctx, q)
				return err
			})
		}},
		{Name: "half a request", Sends: "500 requests of 3 MiB of which the end never comes", Aims: []string{"ExecuteRequest"}, Rude: true, call: func(c *Calling) error {
			return c.sendIncomplete(linkv1.LinkService_Execute_FullMethodName, &linkv1.ExecuteRequest{})
		}},
		{Name: "half a frame in each stream", Sends: "500 streams with a frame of 3 MiB of which the end never comes", Aims: []string{"ConsumerFrame"}, Rude: true, call: func(c *Calling) error {
			return c.sendIncomplete(linkv1.LinkService_Follow_FullMethodName, &linkv1.ConsumerFrame{})
		}},
		{Name: "packed request", Sends: "a request of 100 MiB of zeros, compressed", Reason: "Decompressor is not installed", Aims: []string{"ExecuteRequest"}, Rude: true, call: sendCompressionBomb},
		{Name: "header as a book", Sends: "a request whose header has 1 MiB", Reason: "", Aims: []string{"ExecuteRequest"}, Rude: true, call: func(c *Calling) error {
			response, err := c.raw(http.Header{"Banyan-Book": []string{strings.Repeat("x", 1<<20)}}, strings.NewReader(""))
			if err == nil {
				_ = response.Body.Close()
				if code := response.Header.Get("Grpc-Status"); code == "0" {
					err = errors.New("a header of 1 MiB was taken")
				}
				return err
			}
			return nil
		}},
	}
}

// holdStreams keeps the open streams open for a while.
func (c *Calling) holdStreams() error {
	select {
	case <-time.After(Within / 2):
	case <-c.ctx.Done():
	}
	return nil
}

// concurrently calls do concurrently, count times or until the time limit.
func (c *Calling) concurrently(count int, do func(i int) error) error {
	var work sync.WaitGroup
	began, slots := time.Now(), make(chan struct{}, 64)
	for i := range count {
		if time.Since(began) > Within {
			break
		}
		slots <- struct{}{}
		work.Go(func() {
			_ = do(i)
			<-slots
		})
	}
	done := make(chan struct{})
	go func() {
		work.Wait()
		close(done)
	}()
	select {
	case <-done:
	case <-time.After(Within):
		c.Close()
		<-done
	}
	return nil
}

// floodSets sends a thousand requests to set a setting to value.
func (c *Calling) floodSets(value *modelv1.Value) error {
	return c.concurrently(1000, func(i int) error {
		q := &linkv1.ExecuteRequest{Id: []byte(fmt.Sprintf("%016d", i)), Path: "/system", Operation: &linkv1.ExecuteRequest_Set{Set: &linkv1.SetOperation{Name: "label", Value: value}}}
		if i == 0 {
			c.record(q)
		}
		_, err := c.Link.Execute(c.ctx, q)
		return err
	})
}

// raw posts bytes to Execute over the connection, as HTTP/2 without gRPC.
func (c *Calling) raw(header http.Header, body io.Reader) (*http.Response, error) {
	c.record(&linkv1.ExecuteRequest{}) // the type that the victim will decode it as
	conn, err := c.dial(c.ctx, pki.ProtocolConsumer)
	if err != nil {
		return nil, err
	}
	context.AfterFunc(c.ctx, func() { _ = conn.Close() })
	protocols := &http.Protocols{}
	protocols.SetUnencryptedHTTP2(true)
	transport := &http.Transport{Protocols: protocols, DialContext: func(context.Context, string, string) (net.Conn, error) { return conn, nil }}
	request, err := http.NewRequestWithContext(c.ctx, http.MethodPost, "http://victim"+linkv1.LinkService_Execute_FullMethodName, body)
	if err != nil {
		return nil, err
	}
	maps.Copy(request.Header, header)
	request.Header.Set("Content-Type", "application/grpc")
	request.Header.Set("Te", "trailers")
	return transport.RoundTrip(request)
}
