package tunnel

import (
	"context"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httputil"
)

// Serve starts the site's end of a session, which lasts until the pipe is closed. dial makes each
// connection to the device; whatever a request names is ignored.
func Serve(dial func(context.Context) (Conn, error)) *Pipe {
	pipe, conn := newPipe()
	server := &http.Server{Handler: connector{dial, pipe}, MaxHeaderBytes: 4 << 10, ErrorLog: log.New(io.Discard, "", 0)}
	server.Protocols, server.HTTP2 = settings()
	go func() { _ = server.Serve(&oneConn{conn: conn}) }() // it goes on serving the connection that it has
	return pipe
}

// oneConn is a listener that ends after one connection.
type oneConn struct {
	conn     net.Conn
	accepted bool
}

// Accept implements net.Listener.
func (l *oneConn) Accept() (net.Conn, error) {
	if l.accepted {
		return nil, net.ErrClosed
	}
	l.accepted = true
	return l.conn, nil
}

// Close implements net.Listener.
func (*oneConn) Close() error { return nil }

// Addr implements net.Listener.
func (l *oneConn) Addr() net.Addr { return l.conn.LocalAddr() }

type connector struct {
	dial func(context.Context) (Conn, error)
	pipe *Pipe
}

// ServeHTTP carries one connection, until both sides have ended or one fails.
func (c connector) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodConnect {
		http.Error(w, "a tunnel takes only CONNECT requests", http.StatusMethodNotAllowed)
		return
	}
	device, err := c.dial(r.Context())
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadGateway)
		return
	}
	defer device.Close()
	defer context.AfterFunc(r.Context(), func() { abort(device) })()

	sent := make(chan error, 1)
	go func() {
		_, err := io.Copy(device, r.Body)
		if err == nil {
			_ = device.CloseWrite() // the device may have closed both sides
		}
		sent <- err
	}()

	answer := flushWriter{httputil.NewChunkedWriter(w), http.NewResponseController(w)}
	_, err = answer.Write(nil) // for the status
	if err == nil {
		_, err = io.Copy(answer, pacedReader{device, c.pipe})
	}
	if err == nil {
		_ = answer.chunks.Close() // if these fail, the request's context ends
		_ = answer.to.Flush()
		err = <-sent
	}
	if err != nil {
		abort(device)
		panic(http.ErrAbortHandler) // resets the stream
	}
}

// flushWriter sends each chunk at once.
type flushWriter struct {
	chunks io.WriteCloser
	to     *http.ResponseController
}

func (f flushWriter) Write(data []byte) (int, error) {
	n, err := f.chunks.Write(data)
	if err != nil {
		return n, err
	}
	return n, f.to.Flush()
}
