package tcp

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"time"

	"banyan/devices"
	"banyan/internal/net/egress"
	"banyan/internal/text/charset"
	"banyan/model"
)

// conversation is one connection attempt and what it measured.
type conversation struct {
	options options

	open         bool
	server       string
	connectTime  time.Duration
	secured      bool
	tlsTime      time.Duration
	certificate  devices.Certificate
	ready        time.Time // when the connection was established, including TLS if it is used
	received     bool
	responseTime time.Duration
	text         []byte // the response received
	checked      bool
	matches      bool
}

// run connects, starts TLS, sends and reads, as far as the settings require.
func (c *conversation) run(ctx context.Context) error {
	plain, err := c.connect(ctx)
	if c.options.wanted == wantedClosed {
		return c.checkClosed(plain, err)
	}
	if err != nil {
		return err
	}
	defer plain.Close()
	stop := context.AfterFunc(ctx, func() { _ = plain.SetDeadline(time.Unix(1, 0)) })
	defer stop()
	conn := plain
	if c.options.startTLS != "" {
		if err := c.startTLS(conn); err != nil {
			return err
		}
	}
	if c.options.tls || c.options.startTLS != "" {
		if conn, err = c.secure(ctx, conn); err != nil {
			return err
		}
	}
	c.ready = time.Now()
	if c.options.send != "" {
		if _, err := io.WriteString(conn, c.options.send); err != nil {
			return devices.NetworkError("sending to "+c.options.endpoint.String(), err)
		}
	}
	if !c.options.wantsResponse {
		return nil
	}
	return c.readResponse(ctx, conn)
}

// checkClosed checks a port that must be closed. Only a refusal passes: a timeout would look the same if
// the host were down.
func (c *conversation) checkClosed(conn net.Conn, err error) error {
	switch {
	case errors.Is(err, errRefused):
		return nil
	case err != nil:
		return err
	}
	conn.Close()
	return fmt.Errorf("%s accepts connections and has to be closed", c.options.endpoint)
}

var errRefused = errors.New("refused: nothing listens there")

// connect measures the TCP handshake, excluding name resolution. Of several addresses, the first
// that answers counts.
func (c *conversation) connect(ctx context.Context) (net.Conn, error) {
	var mu sync.Mutex
	began := map[string]time.Time{} // start time by address: two are dialled at once if a host has IPv4 and IPv6
	last := ""
	dialer := net.Dialer{Control: func(_, address string, _ syscall.RawConn) error {
		mu.Lock()
		defer mu.Unlock()
		began[address], last = time.Now(), address
		return egress.Check(ctx, address)
	}}
	conn, err := dialer.DialContext(ctx, "tcp", c.options.endpoint.String())
	mu.Lock()
	defer mu.Unlock()
	c.server = last
	switch {
	case errors.Is(err, syscall.ECONNREFUSED):
		return nil, model.Errorf(model.KindUnavailable, "connecting to %s: %w", c.options.endpoint, errRefused)
	case err != nil:
		return nil, devices.NetworkError("connecting to "+c.options.endpoint.String(), err)
	}
	c.open, c.server = true, conn.RemoteAddr().String()
	c.connectTime = time.Since(began[c.server])
	return conn, nil
}

func (c *conversation) secure(ctx context.Context, conn net.Conn) (net.Conn, error) {
	began := time.Now()
	config := c.options.verification.Config(c.options.endpoint.Host, func(seen devices.Certificate) { c.certificate = seen })
	secure := tls.Client(conn, config)
	if err := secure.HandshakeContext(ctx); err != nil {
		return nil, devices.NetworkError("TLS with "+c.options.endpoint.String(), err)
	}
	c.secured, c.tlsTime = true, time.Since(began)
	return secure, nil
}

// idlePause is how long the server must pause before its data is matched, unless much has arrived.
// Matching after every byte would let a server that sends single bytes keep this node busy.
const idlePause = 2 * time.Millisecond

// readResponse reads until the expected text has arrived, the connection ends, or the size limit is
// reached.
func (c *conversation) readResponse(ctx context.Context, conn net.Conn) error {
	chunk := make([]byte, 4<<10)
	checkedLen, fresh := 0, false
	arrived := c.ready
	for {
		if err := c.setReadDeadline(ctx, conn, fresh); err != nil {
			return err
		}
		n, err := conn.Read(chunk[:min(len(chunk), maxText-len(c.text))])
		if n > 0 {
			c.text = append(c.text, chunk[:n]...)
			fresh = true
			arrived = time.Now()
		}
		paused := fresh && isTimeout(err) && ctx.Err() == nil
		grown := len(c.text) == maxText || len(c.text) > checkedLen+checkedLen/8+512
		if paused || err != nil || grown {
			checkedLen, fresh = len(c.text), false
			if c.matchReceived(arrived) {
				return nil
			}
		}
		switch {
		case paused:
		case err != nil:
			return c.explainNoMatch(err)
		case len(c.text) == maxText:
			return fmt.Errorf("the expected text is not within the first %d bytes from %s", maxText, c.options.endpoint)
		}
	}
}

// setReadDeadline sets the next read's deadline: the poll's, or a short one if there is new data to match.
func (c *conversation) setReadDeadline(ctx context.Context, conn net.Conn, fresh bool) error {
	end, _ := ctx.Deadline()
	if moment := time.Now().Add(idlePause); fresh && (end.IsZero() || moment.Before(end)) {
		end = moment
	}
	err := conn.SetReadDeadline(end)
	if ctx.Err() != nil { // the deadline set on cancellation may just have been overwritten
		err = conn.SetReadDeadline(time.Unix(1, 0))
	}
	return err
}

// matchReceived matches the data received so far, and reports whether it is sufficient.
func (c *conversation) matchReceived(arrived time.Time) bool {
	if len(c.text) == 0 {
		return false
	}
	c.received, c.responseTime = true, arrived.Sub(c.ready)
	if !c.options.expects() {
		return true
	}
	text, _ := c.decoded()
	c.checked, c.matches = true, c.options.isMatch(text)
	return c.matches
}

// explainNoMatch explains why the connection ended before the expected text arrived.
func (c *conversation) explainNoMatch(err error) error {
	endpoint := c.options.endpoint.String()
	switch {
	case isTimeout(err) && len(c.text) == 0:
		return model.Errorf(model.KindTimeout, "%s accepted the connection and sent nothing", endpoint)
	case isTimeout(err):
		return model.Errorf(model.KindTimeout, "%s sent %s, and not what is expected", endpoint, c.summary())
	case errors.Is(err, io.EOF) && len(c.text) == 0:
		return fmt.Errorf("%s closed the connection without sending anything", endpoint)
	case errors.Is(err, io.EOF):
		return fmt.Errorf("%s sent %s, not what is expected, and closed the connection", endpoint, c.summary())
	}
	return devices.NetworkError(fmt.Sprintf("reading from %s after %d bytes", endpoint, len(c.text)), err)
}

// statusCode matches the code at the start of a reply, as of SMTP, FTP, HTTP, POP3 or Redis.
// Redis accepts the start of a transaction before it refuses a command in it.
var statusCode = regexp.MustCompile(`^(?:HTTP/[\d.]+ |\+OK\r\n)?([1-5]\d\d|-[A-Z]{3,12})[ \r-]`)

// summary describes the received data without quoting it, since a reader may not see the banner.
func (c *conversation) summary() string {
	if code := statusCode.FindSubmatch(c.text); code != nil {
		return fmt.Sprintf("%d bytes with the status %s", len(c.text), code[1])
	}
	return fmt.Sprintf("%d bytes", len(c.text))
}

func isTimeout(err error) bool {
	var timeout net.Error
	return errors.As(err, &timeout) && timeout.Timeout()
}

// decoded returns the response as text, or unchanged if it is binary. undecodable means that it is text
// in another encoding.
func (c *conversation) decoded() (text []byte, undecodable bool) {
	const telnetCommand = 0xff // with the next byte it can look like a byte order mark
	isControl := func(r rune) bool { return r < '\t' }
	isBinary := bytes.ContainsFunc(c.text, isControl) || bytes.IndexByte(c.text, telnetCommand) == 0
	if isBinary && c.options.encoding == charset.UTF8 {
		return c.text, false
	}
	text, ok := charset.Decode(c.text, c.options.encoding)
	isCutOff := bytes.Index(text, []byte("\uFFFD")) == len(text)-len("\uFFFD") // the rest of its last character was not read
	return text, !ok && !isBinary && !isCutOff
}

// banner returns the start of a response, with dots for unprintable bytes.
func banner(response []byte) string {
	text := strings.TrimRight(strings.ToValidUTF8(string(response[:min(len(response), maxBanner)]), "."), "\r\n")
	return strings.Map(func(r rune) rune {
		control := r < ' ' || r == 0x7f
		if control && r != '\n' && r != '\t' {
			if r == '\r' {
				return -1
			}
			return '.'
		}
		return r
	}, text)
}

func contains(text []byte, piece string) bool { return bytes.Contains(text, []byte(piece)) }
