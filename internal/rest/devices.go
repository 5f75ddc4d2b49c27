package rest

import "banyan/proto/apiv1"

// DeviceSummary is one entry in a list of devices. Its strings are the last known values.
type DeviceSummary struct {
	Address         string        `json:"address,omitempty" example:"10.2.0.1" doc:"The host, or host:port, from its settings."`
	Model           string        `json:"model,omitempty" example:"WS-C3560G-48TS-E" doc:"The last known model of the device or its chassis."`
	SerialNumber    string        `json:"serial_number,omitempty" doc:"The last known serial number of the device or its chassis."`
	SoftwareVersion string        `json:"software_version,omitempty" example:"15.2(7)E3" doc:"The last known version of its operating system or firmware."`
	Description     string        `json:"description,omitempty" doc:"The first line of what it says about itself."`
	Values          []KeyValue    `json:"values,omitempty" nullable:"false" doc:"Up to three of its main measurements."`
	Matches         []DeviceMatch `json:"matches,omitempty" nullable:"false" doc:"Where each word was found that is not in the path or the label."`
}

// KeyValue is one of the main measurements of a device.
type KeyValue struct {
	Name    string  `json:"name" example:"cpu_percent" doc:"The name of the variable."`
	Value   float64 `json:"value" doc:"Its last value; a duration is in seconds."`
	Unit    string  `json:"unit,omitempty" example:"%" doc:"The unit of the value."`
	Quality Quality `json:"quality" example:"good" doc:"How far the value can be trusted."`
	Reason  string  `json:"reason,omitempty" example:"stale" doc:"Why the quality is not good."`
}

// DeviceMatch is a setting or variable in which a search found a word.
type DeviceMatch struct {
	Path  string `json:"path" example:"/devices/core/interfaces/gi0-1" doc:"The device or one of its parts."`
	Name  string `json:"name" example:"hardware_address" doc:"The setting or variable."`
	Value string `json:"value" example:"e8:04:62:78:f2:01" doc:"Its last known value."`
}

// DeviceSummaryOf converts a summary, which may be nil.
func DeviceSummaryOf(d *apiv1.DeviceSummary) *DeviceSummary {
	if d == nil {
		return nil
	}
	out := &DeviceSummary{Address: d.GetAddress(), Model: d.GetModel(), SerialNumber: d.GetSerialNumber(), SoftwareVersion: d.GetSoftwareVersion(), Description: d.GetDescription()}
	for _, v := range d.GetValues() {
		out.Values = append(out.Values, KeyValue{v.GetName(), v.GetValue(), v.GetUnit(), Quality(v.GetQuality()), v.GetReason()})
	}
	for _, m := range d.GetMatches() {
		out.Matches = append(out.Matches, DeviceMatch{m.GetPath(), m.GetName(), m.GetValue()})
	}
	return out
}
