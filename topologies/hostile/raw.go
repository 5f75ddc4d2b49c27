package hostile

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"sync"
	"time"

	"banyan/pki"

	pb "google.golang.org/protobuf/proto"
)

// sendCompressionBomb sends a request that decompresses to more than a hundred times its size.
func sendCompressionBomb(c *Calling) error {
	var zipped bytes.Buffer
	to, _ := gzip.NewWriterLevel(&zipped, gzip.BestCompression)
	for range 100 {
		_, _ = to.Write(make([]byte, 1<<20))
	}
	_ = to.Close()
	message := binary.BigEndian.AppendUint32([]byte{1}, uint32(zipped.Len()))
	response, err := c.raw(http.Header{"Grpc-Encoding": []string{"gzip"}}, bytes.NewReader(append(message, zipped.Bytes()...)))
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if _, err := io.Copy(io.Discard, response.Body); err != nil {
		return err
	}
	if text := response.Trailer.Get("Grpc-Message") + response.Header.Get("Grpc-Message"); text != "" {
		return errors.New(text)
	}
	return errors.New("status " + response.Trailer.Get("Grpc-Status") + response.Header.Get("Grpc-Status"))
}

// sendIncomplete sends many incomplete messages to a method at once, over one connection.
func (c *Calling) sendIncomplete(method string, decodedAs pb.Message) error {
	c.record(decodedAs)
	return c.postWithoutReading(method, func(ctx context.Context) io.Reader {
		head := binary.BigEndian.AppendUint32([]byte{0}, 3<<20+1)
		return io.MultiReader(bytes.NewReader(head), io.LimitReader(zeros{}, 3<<20), blockingReader{ctx})
	})
}

// sendWithoutReading sends the same request many times, and never reads the responses.
func (c *Calling) sendWithoutReading(method string, request pb.Message) error {
	c.record(request)
	raw, err := pb.Marshal(request)
	if err != nil {
		return err
	}
	message := append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(raw))), raw...)
	return c.postWithoutReading(method, func(context.Context) io.Reader {
		time.Sleep(rand.N(Within)) // most would be refused if they came at once
		return bytes.NewReader(message)
	})
}

// postWithoutReading sends 500 bodies to a method over one connection, and reads no response.
func (c *Calling) postWithoutReading(method string, body func(context.Context) io.Reader) error {
	conn, err := c.dial(c.ctx, pki.ProtocolConsumer)
	if err != nil {
		return err
	}
	defer conn.Close()
	protocols := &http.Protocols{}
	protocols.SetUnencryptedHTTP2(true)
	transport := &http.Transport{
		Protocols: protocols, DialContext: func(context.Context, string, string) (net.Conn, error) { return conn, nil }, MaxConnsPerHost: 1,
		HTTP2: &http.HTTP2Config{StrictMaxConcurrentRequests: true, MaxReceiveBufferPerStream: 1},
	}
	ctx, cancel := context.WithTimeout(c.ctx, Within)
	defer cancel()
	var work sync.WaitGroup
	for range 500 { // with more than the connection carries, net/http may send hardly any
		work.Go(func() {
			request, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://victim"+method, body(ctx))
			if err != nil {
				return
			}
			request.Header.Set("Content-Type", "application/grpc")
			request.Header.Set("Te", "trailers")
			if response, err := transport.RoundTrip(request); err == nil {
				<-ctx.Done()
				_ = response.Body.Close()
			}
		})
	}
	work.Wait()
	return nil
}

type zeros struct{}

func (zeros) Read(p []byte) (int, error) {
	clear(p)
	return len(p), nil
}

// blockingReader is a reader that blocks until its context ends.
type blockingReader struct{ ctx context.Context } //nolint:containedctx // it is a reader, which has no other way

func (w blockingReader) Read([]byte) (int, error) {
	<-w.ctx.Done()
	return 0, w.ctx.Err()
}
