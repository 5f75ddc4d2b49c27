package modbus

import (
	"encoding/binary"
	"fmt"
	"io"

	"banyan/model"
)

// Function codes of the Modbus Application Protocol Specification V1.1b3, chapter 6.
const (
	readCoils              = 0x01
	readDiscreteInputs     = 0x02
	readHoldingRegisters   = 0x03
	readInputRegisters     = 0x04
	writeSingleCoil        = 0x05
	writeSingleRegister    = 0x06
	writeMultipleCoils     = 0x0f
	writeMultipleRegisters = 0x10
	exceptionBit           = 0x80
)

// Limits of one request, from the same chapter.
const (
	maxReadRegisters  = 125
	maxReadBits       = 2000
	maxWriteRegisters = 123
	maxPDU            = 253
	headerBytes       = 7 // MBAP: transaction, protocol, length, unit
)

// Exception codes, from chapter 7, that change what happens to a write.
const (
	illegalFunction = 1
	acknowledge     = 5
	targetSilent    = 11
)

// Exception is a device's refusal of a request.
type Exception struct {
	Function, Code byte
}

var exceptionTexts = map[byte]string{
	1: "illegal function", 2: "illegal data address", 3: "illegal data value", 4: "server device failure", 5: "acknowledge: it takes longer",
	6: "server device busy", 8: "memory parity error", 10: "gateway path unavailable", 11: "gateway target device failed to respond",
}

// Error names the exception as the specification does.
func (e *Exception) Error() string {
	text, known := exceptionTexts[e.Code]
	if !known {
		text = "unknown"
	}
	return fmt.Sprintf("exception %d, %s (function %d)", e.Code, text, e.Function)
}

// kind classifies an exception. Codes 10 and 11 come from a gateway whose device does not respond,
// so they count as no response. Codes 5 and 6 mean that the device is busy, which says nothing
// about the request.
func (e *Exception) kind() model.ErrorKind {
	switch e.Code {
	case 10, 11:
		return model.KindUnavailable
	case 5, 6:
		return model.KindExhausted
	}
	return model.KindInvalid
}

// concernsRegisters reports whether the exception is about the requested registers, so that a request
// for fewer may succeed.
func (e *Exception) concernsRegisters() bool { return e.Code == 2 || e.Code == 3 }

// appendRequest encodes a request with its header.
func appendRequest(to []byte, transaction uint16, unit byte, pdu []byte) []byte {
	to = binary.BigEndian.AppendUint16(to, transaction)
	to = binary.BigEndian.AppendUint16(to, 0) // protocol identifier: 0 means Modbus
	to = binary.BigEndian.AppendUint16(to, uint16(len(pdu)+1))
	return append(append(to, unit), pdu...)
}

// readResponse reads one response. Data that is not Modbus ends the connection, because nothing
// after it could be trusted.
func readResponse(from io.Reader, buffer *[headerBytes + maxPDU]byte) (transaction uint16, unit byte, pdu []byte, err error) {
	if _, err := io.ReadFull(from, buffer[:headerBytes]); err != nil {
		return 0, 0, nil, err
	}
	length := int(binary.BigEndian.Uint16(buffer[4:]))
	if protocol := binary.BigEndian.Uint16(buffer[2:]); protocol != 0 || length < 2 || length > maxPDU+1 {
		return 0, 0, nil, malformed("the header says protocol %d and %d bytes", protocol, length)
	}
	pdu = buffer[headerBytes : headerBytes+length-1]
	if _, err := io.ReadFull(from, pdu); err != nil {
		return 0, 0, nil, err
	}
	return binary.BigEndian.Uint16(buffer[:]), buffer[6], pdu, nil
}

// payload checks that a response matches a request, and returns what follows the function code.
func payload(request, response []byte) ([]byte, error) {
	function := request[0]
	switch {
	case len(response) == 2 && response[0] == function|exceptionBit:
		return nil, &Exception{Function: function, Code: response[1]}
	case response[0] != function:
		return nil, malformed("function %d was asked for and %d answered", function, response[0])
	}
	return response[1:], nil
}

// readData checks the byte count in the response to a read, and returns the data after it.
func readData(answer []byte, bytes int) ([]byte, error) {
	if len(answer) != bytes+1 || int(answer[0]) != bytes {
		return nil, malformed("%d bytes of data were asked for and %d came", bytes, len(answer)-1)
	}
	return answer[1:], nil
}

// malformedError is a response that is not valid Modbus. Its connection cannot be used any more.
type malformedError struct{ text string }

func (e *malformedError) Error() string { return "the answer is not Modbus: " + e.text }

func malformed(format string, args ...any) error {
	return &malformedError{fmt.Sprintf(format, args...)}
}
