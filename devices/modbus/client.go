package modbus

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"sync/atomic"
	"time"

	"banyan/internal/text/charset"
)

// client talks to one unit over a connection. It is safe for concurrent use.
type client struct {
	options
	connection *connection
	close      func()

	requests, exceptions atomic.Int64

	timedOutAt atomic.Pointer[time.Time] // when its last request timed out; nil if it was answered
}

// options are a device's settings, apart from its profile.
type options struct {
	endpoint
	unit                                 byte
	ownConnection                        bool
	anyUnit, anyTransaction              bool
	connectDelay, pause, responseTimeout time.Duration
	writeFunction                        string
	encoding                             charset.Encoding
}

// Values of the setting write_function.
const (
	writeAuto     = "auto"
	writeSingle   = "single"
	writeMultiple = "multiple"
)

func newClient(o options) *client {
	c := &client{options: o}
	c.connection, c.close = acquireConnection(o.address, !o.ownConnection)
	return c
}

// area is one of the four kinds of data of a device.
type area struct {
	name     string
	function byte
	bits     bool
	writable bool
}

var areas = map[string]area{
	"coil":     {"coil", readCoils, true, true},
	"discrete": {"discrete", readDiscreteInputs, true, false},
	"holding":  {"holding", readHoldingRegisters, false, true},
	"input":    {"input", readInputRegisters, false, false},
}

// request builds a PDU from a function code, an address, and a count or a value.
func request(function byte, address, word uint16) []byte {
	return binary.BigEndian.AppendUint16(binary.BigEndian.AppendUint16([]byte{function}, address), word)
}

// read reads count registers or bits of an area.
func (c *client) read(ctx context.Context, a area, first, count uint16) ([]byte, error) {
	size := 2 * int(count)
	if a.bits {
		size = (int(count) + 7) / 8
	}
	return c.do(ctx, request(a.function, first, count), func(answer []byte) ([]byte, error) { return readData(answer, size) })
}

// writeCoil switches one coil.
func (c *client) writeCoil(ctx context.Context, at uint16, on bool) error {
	state, bit := uint16(0), byte(0)
	if on {
		state, bit = 0xff00, 1
	}
	return c.writeOne(ctx, request(writeSingleCoil, at, state), append(request(writeMultipleCoils, at, 1), 1, bit))
}

// writeRegisters sets consecutive registers in one request.
func (c *client) writeRegisters(ctx context.Context, first uint16, registers []byte) error {
	multiple := append(append(request(writeMultipleRegisters, first, uint16(len(registers)/2)), byte(len(registers))), registers...)
	if len(registers) > 2 {
		return c.write(ctx, multiple)
	}
	return c.writeOne(ctx, request(writeSingleRegister, first, binary.BigEndian.Uint16(registers)), multiple)
}

// writeOne writes a single register or coil, for which there are two function codes. Trying the
// second is safe, because "illegal function" means that the first did nothing.
func (c *client) writeOne(ctx context.Context, single, multiple []byte) error {
	if c.writeFunction == writeMultiple {
		return c.write(ctx, multiple)
	}
	err := c.write(ctx, single)
	var refused *Exception
	if c.writeFunction != writeSingle && errors.As(err, &refused) && refused.Code == illegalFunction {
		return c.write(ctx, multiple)
	}
	return err
}

var errOtherEcho = errors.New("the response does not repeat the request")

// write sends a write request, whose response must echo its first bytes.
func (c *client) write(ctx context.Context, pdu []byte) error {
	_, err := c.do(ctx, pdu, func(answer []byte) ([]byte, error) {
		if !bytes.HasPrefix(answer, pdu[1:5]) {
			return nil, errOtherEcho
		}
		return nil, nil
	})
	var refused *Exception
	var wrong *malformedError
	switch {
	case errors.As(err, &refused) && refused.Code == acknowledge:
		return nil // the device accepted the request and is carrying it out
	case refused != nil && refused.Code == targetSilent, errors.As(err, &wrong):
		return unconfirmed(err)
	}
	return err
}

func isWrite(function byte) bool { return function >= writeSingleCoil }
