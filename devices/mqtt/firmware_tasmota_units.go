package mqtt

import (
	"cmp"
	"slices"
	"strings"
	"unicode"
)

// tasmotaUnits has the units of fields in periodic reports, keyed by the last one or two keys of a field.
var tasmotaUnits = map[string]string{
	"ENERGY/Total": "kWh", "ENERGY/Today": "kWh", "ENERGY/Yesterday": "kWh", "ENERGY/Period": "Wh",
	"ENERGY/Power": "W", "ENERGY/ApparentPower": "VA", "ENERGY/ReactivePower": "var",
	"ENERGY/Voltage": "V", "ENERGY/Current": "A", "ENERGY/Frequency": "Hz",
	"Wifi/RSSI": "%", "Wifi/Signal": "dBm", "UptimeSec": "s", "Vcc": "V",
	"Humidity": "%", "Illuminance": "lx", "CarbonDioxide": "ppm", "eCO2": "ppm", "TVOC": "ppb",
}

// otherTasmotaUnits has the units of fields that may also come in events. It is keyed by the whole field,
// without the suffix that numbers duplicate sensors, and * stands for any sensor. VL53L0X is omitted
// because its Distance is in mm or cm, depending on the Tasmota version.
var otherTasmotaUnits = map[string]string{
	"ENERGY/ImportActive": "kWh", "ENERGY/ExportActive": "kWh", "ENERGY/TotalTariff": "kWh", "ENERGY/ExportTariff": "kWh",
	"ENERGY/TodaySumImport": "kWh", "ENERGY/TodaySumExport": "kWh", "ENERGY/CurrentNeutral": "A", "ENERGY/PhaseAngle": "°",
	"ENERGY/ImportReactive": "kvarh", "ENERGY/ExportReactive": "kvarh", "ENERGY/TotalReactive": "kvarh",
	"INA219/Voltage": "V", "INA219/Current": "A", "INA219/Power": "W",
	"ANALOG/CTEnergy/Voltage": "V", "ANALOG/CTEnergy/Current": "A", "ANALOG/CTEnergy/Power": "W", "ANALOG/CTEnergy/Energy": "kWh",
	"SR04/Distance": "cm", "LD2410/Distance": "cm", "LD2410S/Distance": "cm", "AS3935/Distance": "km",
	"BME680/Gas": "kΩ", "HX711/Weight": "kg", "APDS9960/CCT": "K", "*/Moisture": "%",
	"*/PM1": "µg/m³", "*/PM2.5": "µg/m³", "*/PM10": "µg/m³", "*/CF1": "µg/m³", "*/CF2.5": "µg/m³", "*/CF10": "µg/m³",
	"*/Dir/Deg": "°", "*/Dir/Avg": "°", "*/Dir/Min": "°", "*/Dir/Max": "°", "*/Dir/Range": "°",
	"Heap": "KiB", "Sleep": "ms", "White": "%",
}

var (
	tasmotaTemperatures = map[string]string{"C": "°C", "F": "°F"}
	tasmotaPressures    = []string{"hPa", "mmHg", "inHg"}
	tasmotaSpeeds       = []string{"m/s", "km/h", "kn", "mph", "ft/s", "yd/s"}
)

func (t tasmota) unit(field string, message []jsonField) string {
	// An answer to Status has the members of SENSOR or STATE in an object.
	first, rest, _ := strings.Cut(field, "/")
	if first == "StatusSNS" || first == "StatusSTS" {
		field = rest
	}
	if strings.HasPrefix(field, "ANALOG/") { // an ESP32 numbers its inputs
		field = strings.Join(strings.FieldsFunc(field, unicode.IsDigit), "")
	}

	sensor, below, _ := strings.Cut(field, "/")
	product := sensor
	if at := strings.IndexAny(sensor, "-_"); at > 0 {
		product = sensor[:at]
	}
	switch kind := withoutNumber(sensor); {
	case field == "" && withoutNumber(t.leaf) == "SHUTTER":
		return "%"
	case kind == "Shutter" && below == "Target":
		return "%"
	case below == "" && (kind == "Dimmer" || kind == "Channel"):
		return "%"
	case kind == "Shutter" && below == "Tilt":
		return "°"
	case strings.HasPrefix(below, "Speed/"):
		return chosenUnit(message, "SpeedUnit", tasmotaSpeeds)
	}
	return cmp.Or(t.periodicUnit(field, message), otherTasmotaUnits[product+field[len(sensor):]], otherTasmotaUnits["*/"+below])
}

// periodicUnit returns the unit of a field that occurs only in periodic reports, or "" for other fields.
func (t tasmota) periodicUnit(field string, message []jsonField) string {
	keys := strings.Split(field, "/")
	last := keys[len(keys)-1]
	switch {
	case keys[0] == "ZbReceived": // Zigbee's own scales
		return ""
	case last == "Temperature", last == "DewPoint":
		return tasmotaTemperatures[chosenUnit(message, "TempUnit", []string{"C", "F"})]
	case last == "Pressure", last == "SeaPressure":
		return chosenUnit(message, "PressureUnit", tasmotaPressures)
	case strings.HasPrefix(t.output(field), "ShutterPosition"):
		return "%"
	}
	return cmp.Or(tasmotaUnits[last], tasmotaUnits[strings.Join(keys[max(0, len(keys)-2):], "/")])
}

// chosenUnit returns the unit that the message gives in field, if it is one of known.
func chosenUnit(message []jsonField, field string, known []string) string {
	for _, pointer := range []string{field, "StatusSNS/" + field} {
		if unit := valueAt(message, pointer).String(); slices.Contains(known, unit) {
			return unit
		}
	}
	return ""
}
