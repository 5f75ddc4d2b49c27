package modbus

import (
	"path"
	"strings"
	"time"

	"banyan/devices"
	"banyan/model"
)

const maxDelay = time.Minute

// connectionSettings say how a device is reached and what it needs. A point of the same name hides
// one, so these avoid names that meters have registers for, such as baud_rate and parity.
var connectionSettings = []model.Setting{
	model.Option("framing", model.Connects, model.String("tcp"), "tcp for Modbus TCP, or rtu for a serial server that passes RTU frames through TCP unchanged."),
	model.Option("serial_device", model.Connects, model.String(""), "Instead of address: the serial port for Modbus RTU, like /dev/ttyUSB0.").AtItsNode(),
	model.Option("serial_parameters", model.Connects, model.String("19200 8E1"), "Baud rate, data bits, parity (N, E or O) and stop bits of the serial port."),
	model.Option("connect_delay", model.Connects, model.Duration(0), "Time between connecting and the first request, for devices that lose what comes earlier."),
	model.Option("request_pause", model.Connects, model.Duration(0), "Minimum time between a response and the next request."),
	model.Option("request_timeout", model.Connects, model.Duration(0), "How long one response may take; 0 allows all of timeout, or half of it while other units wait."),
	model.Option("write_function", model.Plain, model.String(writeAuto), "For one register or coil: single (function 6 or 5), multiple (16 or 15), or auto, which tries them in this order."),
	model.Option("check_unit", model.Connects|model.Safeguard, model.Bool(true), "False accepts responses with any unit identifier; behind a gateway that may be another device's data."),
	model.Option("check_transaction", model.Connects|model.Safeguard, model.Bool(true), "False accepts Modbus TCP responses with any transaction identifier."),
	model.Option("share_connection", model.Connects, model.Bool(true), "False gives the device its own TCP connection instead of the one that all devices with its address share."),
}

// parseOptions checks resolved settings.
func parseOptions(s devices.Settings) (options, error) {
	o := options{
		anyUnit: !s["check_unit"].Bool(), anyTransaction: !s["check_transaction"].Bool(), ownConnection: !s["share_connection"].Bool(),
		connectDelay: s["connect_delay"].Duration(), pause: s["request_pause"].Duration(), responseTimeout: s["request_timeout"].Duration(),
	}
	var err error
	if o.endpoint, err = parseEndpoint(s); err != nil {
		return o, err
	}
	if o.encoding, err = devices.EncodingOf(s); err != nil {
		return o, err
	}
	for _, name := range []string{"connect_delay", "request_pause", "request_timeout"} {
		if d := s[name].Duration(); d < 0 || d > maxDelay {
			return o, devices.BadSetting(name, "%s is outside of 0 to %s", d, maxDelay)
		}
	}
	unit := s["unit"].Int64()
	switch {
	case unit == 0 && o.rtu:
		return o, devices.BadSetting("unit", "in RTU 0 is the broadcast address, which every device obeys and none answers")
	case o.ownConnection && o.isSerial():
		return o, devices.BadSetting("share_connection", "a serial port is always shared")
	}
	o.unit = byte(unit)
	switch o.writeFunction = s["write_function"].Text(); o.writeFunction {
	case writeAuto, writeSingle, writeMultiple:
	case "5", "6":
		o.writeFunction = writeSingle
	case "15", "16":
		o.writeFunction = writeMultiple
	default:
		return o, devices.BadSetting("write_function", "write auto, single or multiple")
	}
	return o, nil
}

func parseEndpoint(s devices.Settings) (endpoint, error) {
	framing := strings.ToLower(s["framing"].Text())
	device := s["serial_device"].Text()
	mode, known := parseSerialMode(s["serial_parameters"].Text())
	switch address := s["address"].Text(); {
	case framing != "tcp" && framing != "rtu":
		return endpoint{}, devices.BadSetting("framing", "write tcp or rtu")
	case !known:
		return endpoint{}, devices.BadSetting("serial_parameters", "write a standard baud rate from 300 to 921600 and a format with 8 data bits, like 9600 8N1")
	case strings.HasPrefix(address, "/"):
		return endpoint{}, devices.BadSetting("address", "a serial port belongs in serial_device")
	case device == "":
		address, err := normalizeAddress(address)
		return endpoint{address: address, rtu: framing == "rtu"}, err
	case address != "":
		return endpoint{}, devices.BadSetting("serial_device", "give either address or serial_device")
	case !strings.HasPrefix(path.Clean(device), "/dev/"):
		return endpoint{}, devices.BadSetting("serial_device", "write a path in /dev, like /dev/ttyUSB0")
	}
	return endpoint{address: path.Clean(device), rtu: true, serial: mode}, nil
}
