//go:build !linux

package modbus

import "errors"

func knownBaud(baud int) bool { return baud > 0 }

func openSerial(string, serialMode) (port, error) {
	return nil, errors.New("serial lines are supported on Linux only")
}
