package coap

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"

	"banyan/devices/internal/mapping"

	"github.com/plgd-dev/go-coap/v3/message"
	"github.com/plgd-dev/go-coap/v3/message/codes"
)

// This file implements block-wise transfer (RFC 7959). The library's implementation is turned off,
// because it silently loses multi-block notifications and does not limit the size of a response.

const (
	maxExponent = 6 // blocks of 1024 bytes; 7 is reserved
	maxAttempts = 3 // to read a resource that changes during the transfer
)

var errChanged = errors.New("the resource changes faster than its blocks can be read")

// block is the value of a Block1 or Block2 option.
type block struct {
	offset   int // in bytes
	exponent int
	more     bool
}

func blockOf(value uint32) block {
	b := block{exponent: int(value & 7), more: value&8 != 0}
	b.offset = int(value>>4) * b.size()
	return b
}

func (b block) size() int { return 16 << b.exponent }

func (b block) option(id message.OptionID) message.Option {
	value := b.offset/b.size()<<4 | b.exponent
	if b.more {
		value |= 8
	}
	return message.Option{ID: id, Value: bytes.TrimLeft([]byte{byte(value >> 16), byte(value >> 8), byte(value)}, "\x00")}
}

// get reads a whole resource. An error means that the device did not answer; other failures are in
// answer.problem.
func (d *device) get(ctx context.Context, resource string) (a answer, err error) {
	for range maxAttempts {
		if a, err = d.getBlock(ctx, resource); err == nil {
			a, err = d.getRest(ctx, resource, a)
		}
		if err != nil || !errors.Is(a.problem, errChanged) {
			break
		}
	}
	return a, err
}

func (d *device) getBlock(ctx context.Context, resource string, options ...message.Option) (answer, error) {
	path, query := splitResource(resource)
	response, err := d.conn.Get(ctx, path, append(query, options...)...)
	if err != nil {
		return answer{}, err
	}
	defer d.conn.ReleaseMessage(response)
	return answerOf(response), nil
}

// getRest completes an answer that may be only the first block. The device may reduce the block size.
func (d *device) getRest(ctx context.Context, resource string, first answer) (answer, error) {
	whole := first
	whole.body = nil
	for part := first; whole.problem == nil; {
		if whole.problem = whole.extend(part); whole.problem != nil || !part.block.more {
			break
		}

		var err error
		next := block{offset: len(whole.body), exponent: part.block.exponent}
		if part, err = d.getBlock(ctx, resource, next.option(message.Block2)); err != nil {
			return answer{}, err
		}
	}
	return whole, nil
}

// extend appends a block, if it is the next one of the same representation.
func (a *answer) extend(part answer) error {
	b := part.block
	otherTag := part.etag != "" && a.etag != "" && part.etag != a.etag
	restarted := b.offset == 0 && len(a.body) > 0
	switch {
	case part.problem != nil: // as when the resource has become shorter
		return fmt.Errorf("%w, or a block is refused: %w", errChanged, part.problem)
	case otherTag, restarted:
		return errChanged
	case b.offset != len(a.body):
		return fmt.Errorf("the device sent the block at byte %d instead of %d", b.offset, len(a.body))
	case b.exponent > maxExponent, b.more && len(part.body) != b.size():
		return fmt.Errorf("the block at byte %d has an invalid size", b.offset)
	case len(a.body)+len(part.body) > mapping.MaxBytes:
		return fmt.Errorf("the resource is larger than %d bytes", mapping.MaxBytes)
	}
	a.body = append(a.body, part.body...)
	return nil
}

// send puts or posts a body, in blocks if it is large or the device asks for that, and returns the
// final answer.
func (d *device) send(ctx context.Context, method codes.Code, resource string, format message.MediaType, body string) (answer, error) {
	token, err := message.GetToken() // some devices relate blocks by their token
	if err != nil {
		return answer{}, err
	}

	for b := (block{exponent: maxExponent}); ; {
		end := min(b.offset+b.size(), len(body))
		b.more = end < len(body)
		path, options := splitResource(resource)
		if b.more || b.offset > 0 {
			options = append(options, b.option(message.Block1))
		}

		request, err := d.conn.NewPutRequest(ctx, path, format, strings.NewReader(body[b.offset:end]), options...)
		if err != nil {
			return answer{}, err
		}
		request.SetCode(method)
		request.SetToken(token)
		response, err := d.conn.Do(request)
		d.conn.ReleaseMessage(request)
		if err != nil {
			return answer{}, err
		}

		a := answerOf(response)
		exponent := b.exponent
		if preferred, err := response.GetOptionUint32(message.Block1); err == nil {
			exponent = min(exponent, blockOf(preferred).exponent)
		}
		d.conn.ReleaseMessage(response)

		switch {
		case a.code == codes.RequestEntityTooLarge && exponent < b.exponent:
			b = block{exponent: exponent}
		case a.succeeded() && b.more:
			b = block{offset: end, exponent: exponent}
		case a.code == codes.Continue:
			return answer{}, errors.New("the device expects more after the last block")
		default:
			return a, nil
		}
	}
}
