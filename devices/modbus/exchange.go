package modbus

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"banyan/internal/backoff"
	"banyan/model"
)

const (
	// freshFor is how long after an exchange a TCP connection is reused for a write. Devices and
	// firewalls drop idle connections, and a write that is lost that way cannot be repeated.
	freshFor = time.Second

	// defaultWait is how long a request without a deadline waits for its response.
	defaultWait = 30 * time.Second

	// How long an unresponsive unit may keep others waiting: any unit, and one that timed out last time too.
	maxTurn     = 3 * time.Second
	suspectTurn = time.Second

	// An RTU response does not say which request it answers. After a timeout the unit is therefore not
	// asked for lateWindow. If a second response to the next read arrives within lateFollower, it
	// replaces the first.
	lateWindow   = time.Second
	lateFollower = 250 * time.Millisecond

	maxForeign = 16 // responses to other requests that are skipped
)

var errNoResponse = errors.New("no response")

// do sends a request, and returns the result of calling check on the response. A write is sent at most
// once; if its outcome is not known, the error has the kind unknown-fate.
func (c *client) do(ctx context.Context, pdu []byte, check func(answer []byte) ([]byte, error)) ([]byte, error) {
	write := isWrite(pdu[0])
	if silent := c.timedOutAt.Load(); silent != nil && c.rtu {
		if err := sleep(ctx, time.Until(silent.Add(lateWindow))); err != nil {
			return nil, err
		}
	}
	release, err := c.connection.acquire(ctx, !write && c.timedOutAt.Load() != nil)
	if err != nil {
		return nil, model.Errorf(model.KindTimeout, "other requests keep %s busy: %w", c.address, err)
	}
	defer release()
	if write && !c.isSerial() && time.Since(c.connection.idleSince) > freshFor+c.pause {
		c.connection.drop()
	}
	for retried := false; ; retried = true {
		fresh, err := c.connection.open(ctx, c.endpoint)
		if err != nil {
			return nil, err
		}
		var answer []byte
		err = c.prepare(ctx, write)
		sent := err == nil
		if sent {
			answer, err = c.exchange(ctx, pdu)
		}
		switch {
		case err == nil:
			return c.checkResponse(pdu, answer, check)
		case !sent && ctx.Err() != nil: // the connection stays, and is ready for the next poll
			return nil, model.Errorf(model.KindTimeout, "the request could not be sent in time; timeout must cover connect_delay and request_pause: %w", err)
		case !c.isSerial() || broken(err):
			c.connection.drop()
		}
		// Retry only if the device had closed an idle connection, and no write can have reached it.
		closedWhileIdle := !fresh && broken(err)
		mayHaveWritten := sent && write
		if !closedWhileIdle || retried || mayHaveWritten {
			return nil, c.explain(err, mayHaveWritten)
		}
	}
}

// prepare waits out the delays that the devices need, and discards input that could be mistaken for
// the response. For a write that also finds out whether the device has closed the connection.
func (c *client) prepare(ctx context.Context, write bool) error {
	l := c.connection
	ready := l.idleSince.Add(max(c.pause, l.pause, c.serial.frameGap()))
	if connected := l.openedAt.Add(c.connectDelay); connected.After(ready) {
		ready = connected
	}
	if c.rtu || write || c.anyTransaction {
		return l.drain(ctx, ready)
	}
	return sleep(ctx, time.Until(ready))
}

// exchange sends one request and waits for its response.
func (c *client) exchange(ctx context.Context, pdu []byte) ([]byte, error) {
	l := c.connection
	defer func() { l.idleSince, l.pause = time.Now(), c.pause }()
	l.transaction++
	request := appendRequest(nil, l.transaction, c.unit, pdu)
	if c.rtu {
		request = appendRTU(nil, c.unit, pdu)
	}
	c.requests.Add(1)
	if err := l.send(request); err != nil {
		return nil, err
	}
	next := c.mbapReader()
	if c.rtu {
		next = c.rtuReader(request)
	}
	answer, err := c.await(ctx, next)
	rtuRead := c.rtu && !isWrite(pdu[0])
	switch now := time.Now(); {
	case errors.Is(err, errNoResponse):
		c.timedOutAt.Store(&now)
	case err == nil && c.timedOutAt.Swap(nil) != nil && rtuRead:
		more, cancel := context.WithTimeout(ctx, lateFollower)
		defer cancel()
		if later, err := c.await(more, next); err == nil {
			answer = later
		}
	}
	return answer, err
}

// await reads until next finds a response. While other units wait for the connection, it gives up
// after at most half of its time, so that a dead unit does not use up their timeouts.
func (c *client) await(ctx context.Context, next func() ([]byte, error)) ([]byte, error) {
	began, limit := time.Now(), defaultWait
	if deadline, set := ctx.Deadline(); set {
		limit = time.Until(deadline)
	}
	contended := limit / 2
	switch {
	case c.responseTimeout > 0:
		limit, contended = c.responseTimeout, c.responseTimeout
	case !c.connection.isShared():
		contended = limit
	case c.timedOutAt.Load() != nil:
		contended = min(contended, suspectTurn)
	default:
		contended = min(contended, maxTurn)
	}
	for {
		if answer, err := next(); answer != nil || err != nil {
			return answer, err
		}
		waited := time.Since(began)
		blocksOthers := waited > contended && c.connection.waiting.Load() > 0
		if ctx.Err() != nil || waited > limit || blocksOthers {
			if c.rtu && len(c.connection.received) > 0 {
				return nil, fmt.Errorf("%w: %d bytes arrived but no valid frame from it; check the unit, baud rate, parity and wiring", errNoResponse, len(c.connection.received))
			}
			return nil, errNoResponse
		}
		if _, err := c.connection.fill(readSlice); err != nil {
			return nil, err
		}
	}
}

// mbapReader returns a function that extracts the current transaction's response from the received
// bytes. That function returns nil while the response is incomplete.
func (c *client) mbapReader() func() ([]byte, error) {
	l, foreign := c.connection, 0
	return func() ([]byte, error) {
		for ; foreign < maxForeign; foreign++ {
			var buffer [headerBytes + maxPDU]byte
			rest := bytes.NewReader(l.received)
			transaction, unit, answer, err := readResponse(rest, &buffer)
			if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
				return nil, nil
			}
			l.received = l.received[len(l.received)-rest.Len():]
			switch {
			case err != nil:
				return nil, err
			case transaction != l.transaction && !c.anyTransaction:
			case unit != c.unit && !c.anyUnit:
				return nil, malformed("unit %d was asked and %d answered; if the device is not behind a gateway, set check_unit=false", c.unit, unit)
			default:
				return answer, nil
			}
		}
		return nil, malformed("%d answers to other requests came", maxForeign)
	}
}

// rtuReader is like mbapReader, for RTU framing.
func (c *client) rtuReader(request []byte) func() ([]byte, error) {
	l, write := c.connection, isWrite(request[1])
	skipEcho := l.echoes || !write // a write's response can equal its request, but a read's response cannot
	return func() ([]byte, error) {
		if rest, echoed := bytes.CutPrefix(l.received, request); echoed && skipEcho {
			l.received = rest
			l.echoes = true
			skipEcho = false
		}
		answer, end := findRTU(l.received, request, c.anyUnit)
		l.received = l.received[max(end, len(l.received)-4*maxPDU):]
		if answer != nil && skipEcho && !write {
			l.echoes = false
		}
		return answer, nil
	}
}

// checkResponse checks a response, and closes a TCP connection after a malformed one.
func (c *client) checkResponse(pdu, answer []byte, check func([]byte) ([]byte, error)) ([]byte, error) {
	answer, err := payload(pdu, answer)
	if err == nil {
		answer, err = check(answer)
	}
	if _, ok := errors.AsType[*Exception](err); ok {
		c.exceptions.Add(1)
	} else if err != nil && !c.isSerial() {
		c.connection.drop()
	}
	return answer, err
}

// broken reports whether an error means that the port has failed, rather than a timeout or a
// malformed response.
func broken(err error) bool {
	var wrong *malformedError
	return !errors.Is(err, errNoResponse) && !errors.As(err, &wrong)
}

// explain gives an exchange's error its kind.
func (c *client) explain(err error, written bool) error {
	switch {
	case errors.Is(err, errNoResponse) && !c.rtu:
		err = model.Errorf(model.KindTimeout, "unit %d at %s: %w; a serial server may need framing=rtu, a slow device connect_delay or request_pause", c.unit, c.address, err)
	case errors.Is(err, errNoResponse):
		err = model.Errorf(model.KindTimeout, "unit %d at %s: %w", c.unit, c.address, err)
	case broken(err):
		err = model.Errorf(model.KindUnavailable, "the connection to %s broke: %w", c.address, err)
	}
	if written {
		return unconfirmed(err)
	}
	return err
}

// unconfirmed returns the error of a write that was sent and neither confirmed nor refused.
func unconfirmed(cause error) error {
	return &model.Error{
		Kind: model.KindUnknownFate, Detail: "the value was sent and may have been written: " + cause.Error(), Remedy: "check the value before retrying",
	}
}

func sleep(ctx context.Context, d time.Duration) error {
	if d > 0 {
		backoff.Sleep(ctx, d)
	}
	return ctx.Err()
}
