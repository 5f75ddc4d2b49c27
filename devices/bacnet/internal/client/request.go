package client

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"banyan/internal/backoff"
	"banyan/internal/bacnet/wire"
)

// Errors of a request, besides a wire.Refusal, wire.ErrMalformed and that of its context.
var (
	ErrSilent      = errors.New("no answer")
	ErrUnreachable = errors.New("unreachable")
	ErrWrongDevice = errors.New("the device there has another instance")
)

const (
	attempts   = 3
	busyPause  = 250 * time.Millisecond
	routedAPDU = 480 // the largest that MS/TP carries
)

// Conn describes how to talk to one device. It has no state, and may be copied.
type Conn struct {
	Socket *Socket
	Address
	Device  wire.Object
	Timeout func() time.Duration // for all attempts of a request
	Rate    int                  // requests a second on its network, if that is routed
	Probing bool                 // the device is not known to be alive
	Blocked *atomic.Int32        // optional: how many commands wait for the device's other requests, which then go first too
	Expiry  *atomic.Int64        // optional: when its next value becomes stale, in Unix milliseconds
	noRetry bool                 // a request is sent only once

	MaxAPDU  int  // the device's own limit, or 0
	Multiple bool // the device supports ReadPropertyMultiple
}

// APDU is the size of the largest message that fits both the device and the way to it.
func (c *Conn) APDU() int {
	size := wire.MaxAPDU
	if c.Network != 0 {
		size = routedAPDU
	}
	if c.MaxAPDU > 0 {
		return min(size, c.MaxAPDU)
	}
	return size
}

// Result is the outcome of a request, or of one property in it.
type Result struct {
	Value wire.List
	Err   error
	Arrival
}

// Request sends a confirmed request, and repeats it while the device is silent or busy.
func (c *Conn) Request(ctx context.Context, service byte, parameters ...wire.Element) Result {
	request := wire.APDU{Type: wire.ConfirmedRequest, Service: service, MaxAnswer: c.APDU(), AcceptsSegments: true, Body: wire.Encode(parameters...)}
	for attempt := 1; ; attempt++ {
		got, err := c.transact(ctx, request, ClassOf(ctx) != Commanding)
		if errors.Is(err, errYielded) {
			got, err = c.transact(ctx, request, false)
		}

		result := c.resultOf(got, err)
		if !IsBusy(result.Err) || attempt == attempts {
			return result
		}
		backoff.Sleep(ctx, time.Duration(attempt)*busyPause)
	}
}

// IsBusy reports whether a device has refused only for now.
func IsBusy(err error) bool {
	return IsAny(err, wire.ErrDeviceBusy, wire.ErrBusy, wire.ErrPreempted, wire.ErrNoResources)
}

// IsAny is errors.Is for several targets.
func IsAny(err error, targets ...error) bool {
	for _, target := range targets {
		if errors.Is(err, target) {
			return true
		}
	}
	return false
}

// IsAnswer reports whether an error, or nil, stands for an answer of the device.
func IsAnswer(err error) bool {
	_, refused := errors.AsType[wire.Refusal](err)
	return err == nil || refused || errors.Is(err, wire.ErrMalformed)
}

func (c *Conn) resultOf(got answer, err error) Result {
	result := Result{Err: err, Arrival: got.Arrival}
	switch {
	case err != nil:
		result.Arrival = Arrival{c.Socket.packets.Load(), time.Now()}
	case got.Type == wire.Reject, got.Type == wire.Abort:
		result.Err = wire.Refusal{Type: got.Type, Code: uint64(got.Service)}
	case got.Type == wire.Error:
		body, _ := wire.Decode(got.Body) // it is an error in any case
		result.Err = body.Refusal()
	default:
		result.Value, result.Err = wire.Decode(got.Body)
	}

	if errors.Is(result.Err, wire.ErrMalformed) {
		c.Socket.malformed.Add(1)
	}
	return result
}

// Mismatch counts an answer that is not what its request asked for, and returns the error for it.
func (c *Conn) Mismatch() error {
	c.Socket.malformed.Add(1)
	return fmt.Errorf("%w: the answer does not match the request", wire.ErrMalformed)
}

// errYielded ends an unanswered request early, so that a command need not wait for its repetitions.
var errYielded = errors.New("a command goes first")

// transact runs an exchange when its network and its device are free.
func (c *Conn) transact(ctx context.Context, request wire.APDU, yields bool) (got answer, err error) {
	done, err := c.admit(ctx)
	if err != nil {
		return got, err
	}
	defer func() { done(errors.Is(err, ErrSilent)) }()

	err = c.Socket.withPeer(ctx, c.Address, func(p *peer) (err error) {
		got, err = c.exchange(ctx, p, request, yields)
		return err
	})
	return got, err
}

// exchange runs one transaction. All attempts have the same invoke ID, so a late answer counts.
func (c *Conn) exchange(ctx context.Context, p *peer, request wire.APDU, yields bool) (got answer, err error) {
	if time.Now().Before(p.answerDeadline) { // the device is still working on a request whose caller has given up
		_, _ = p.await(ctx, wire.APDU{Invoke: p.invoke, Service: p.service}, p.answerDeadline)
	}
	if ctx.Err() != nil {
		return got, ctx.Err()
	}

	p.discard()
	p.invoke++
	p.service = request.Service
	request.Invoke = p.invoke
	asked := c.Socket.packets.Load()

	left := attempts
	if c.noRetry || p.silent && !c.Probing {
		left = 1 // or each queued request would delay the detection of a dead device
	}
	for err = ErrSilent; left > 0 && errors.Is(err, ErrSilent); left-- {
		if err = c.Socket.sendAPDU(c.Address, request); err == nil {
			p.answerDeadline = time.Now().Add(c.Timeout() / attempts)
			got, err = p.await(ctx, request, p.answerDeadline)
		}
		repeats := left > 1 && errors.Is(err, ErrSilent)
		if repeats && yields && c.commandWaits() {
			err = errYielded
		}
	}
	if err == nil || ctx.Err() == nil {
		p.answerDeadline = time.Time{}
	}
	if err == nil && got.Segmented {
		got, err = c.reassemble(ctx, p, request, got)
	}

	got.Seq = asked
	p.hasAnswered = p.hasAnswered || err == nil
	p.silent = errors.Is(err, ErrSilent)
	return got, err
}

// await returns the next packet that answers a request.
func (p *peer) await(ctx context.Context, request wire.APDU, deadline time.Time) (answer, error) {
	timer := time.NewTimer(time.Until(deadline))
	defer timer.Stop()
	for {
		select {
		case got := <-p.answers:
			if got.err != nil || got.matches(request) {
				return got, got.err
			}
		case <-timer.C:
			return answer{}, ErrSilent
		case <-ctx.Done():
			return answer{}, ctx.Err()
		}
	}
}

func (a *answer) matches(request wire.APDU) bool {
	hasReason := a.Type == wire.Reject || a.Type == wire.Abort
	sameService := a.Type != wire.SegmentAck && a.Service == request.Service
	return a.Invoke == request.Invoke && (hasReason || sameService)
}

// reassemble collects a segmented answer. Its window is one segment, which every router can buffer.
func (c *Conn) reassemble(ctx context.Context, p *peer, request wire.APDU, got answer) (whole answer, err error) {
	whole = answer{APDU: wire.APDU{Type: wire.ComplexAck}, Arrival: got.Arrival}
	deadline := time.Now().Add(c.Timeout())

	for count := byte(0); count < wire.MaxSegments; {
		inOrder := got.Sequence == count
		if inOrder {
			whole.Body = append(whole.Body, got.Body...)
			count++
			deadline = time.Now().Add(c.Timeout())
		}
		if count > 0 {
			c.Socket.reply(c.Address, wire.APDU{Type: wire.SegmentAck, Invoke: request.Invoke, Sequence: count - 1, Window: 1, Negative: !inOrder})
		}
		if inOrder && !got.More {
			return whole, nil
		}

		if got, err = p.await(ctx, request, deadline); err != nil || !got.Segmented {
			return got, err
		}
	}

	c.Socket.reply(c.Address, wire.APDU{Type: wire.Abort, Invoke: request.Invoke, Service: byte(wire.ErrOverflow.Code)})
	return whole, fmt.Errorf("%w: more than %d segments", wire.ErrMalformed, wire.MaxSegments)
}

// wait is Limiter.Wait with the error of ctx.
func wait(ctx context.Context, limiter *rate.Limiter) error {
	backoff.Sleep(ctx, limiter.Reserve().Delay())
	return ctx.Err()
}
