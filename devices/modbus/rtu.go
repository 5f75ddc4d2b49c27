package modbus

import (
	"encoding/binary"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// RTU framing, from MODBUS over Serial Line V1.02, 2.5.1: unit, PDU, CRC.

func appendRTU(to []byte, unit byte, pdu []byte) []byte {
	start := len(to)
	to = append(append(to, unit), pdu...)
	return binary.LittleEndian.AppendUint16(to, crc(to[start:]))
}

func crc(data []byte) uint16 {
	sum := uint16(0xffff)
	for _, b := range data {
		sum ^= uint16(b)
		for range 8 {
			sum = sum>>1 ^ 0xa001*(sum&1)
		}
	}
	return sum
}

// findRTU finds the first complete frame that can answer a request frame, and returns its PDU and end
// offset, or nil if there is none yet. Frames are found by content, because the pauses that separate
// them do not survive TCP or USB. Noise and other units' late responses are skipped.
func findRTU(received, request []byte, anyUnit bool) (pdu []byte, end int) {
	unit, function := request[0], request[1]
	const shortest = 5 // the shortest frame is an exception response
	for at := 0; at+shortest <= len(received); at++ {
		frame, size := received[at:], shortest
		switch {
		case frame[0] != unit && !anyUnit, frame[1]&^exceptionBit != function:
			continue
		case frame[1] == function && isWrite(function):
			size = 8
		case frame[1] == function:
			size += int(frame[2])
		}
		if size <= len(frame) && crc(frame[:size]) == 0 {
			return frame[1 : size-2], at + size
		}
	}
	return nil, 0
}

// serialMode is the speed and character format of a serial line. RTU always has 8 data bits.
type serialMode struct {
	baud     int
	parity   byte // N, E or O
	stopBits int
}

var serialModeText = regexp.MustCompile(`^(\d{3,6})[ ,/-]+8[,/-]?([NEO])[,/-]?([12])$`)

// parseSerialMode reads "19200 8E1".
func parseSerialMode(text string) (serialMode, bool) {
	m := serialModeText.FindStringSubmatch(strings.ToUpper(strings.TrimSpace(text)))
	if m == nil {
		return serialMode{}, false
	}
	baud, _ := strconv.Atoi(m[1]) // cannot fail: the pattern matched only digits
	return serialMode{baud: baud, parity: m[2][0], stopBits: int(m[3][0] - '0')}, knownBaud(baud)
}

// frameGap is the silence before a frame: 3.5 characters of 11 bits, and at least 1.75 ms.
func (m serialMode) frameGap() time.Duration {
	if m.baud == 0 {
		return 0
	}
	return max(39*time.Second/time.Duration(m.baud), 1750*time.Microsecond)
}
