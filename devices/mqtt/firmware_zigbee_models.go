package mqtt

import "slices"

// The list of devices does not show whether the gateway waits for a device to acknowledge a command.
// These are the models for which Zigbee2MQTT 2.14.1 does not, by the names of their definitions.

// tuyaDataPoints is the model ID that most of Tuya's devices give if they have data points in place of
// standard clusters.
const tuyaDataPoints = "TS0601"

// dataPointModels have another ID, and are set only through data points.
var dataPointModels = []string{
	"1-ZB-WSD", "AY-204Z", "AY-204ZX", "AY02SZ", "AY201Z", "AY204T", "AY205Z", "AY208Z", "C-ZB-SEMO", "DHT0001", "DHTA001",
	"EKAC-T3096Z", "EPJ-ZB", "EZ-104UPT", "EZ-500FL", "EZ-500FS", "EZ-L01NTH", "HZ-SL10", "KOJIMA-THS-ZG-LCD", "LYAI-14",
	"MTD085-ZB", "QASZP", "SNT858Z", "TS0049", "TS0105", "TS020C", "TS0301_cover_1", "TS0301_cover_2", "TS0301_dual_rail",
	"TS0603", "TS130F_xbexmf8h", "VM-Zigbee-S02-0-10V", "ZBSM20WT", "ZG-102MV", "ZG-102ZL", "ZG-102ZM", "ZG-103V", "ZG-103Z",
	"ZG-104PLV", "ZG-105NTH", "ZG-106NTH", "ZG-109TDS", "ZG-204ZE", "ZG-204ZH", "ZG-204ZK", "ZG-204ZL", "ZG-204ZM", "ZG-204ZQ",
	"ZG-204ZV", "ZG-204ZX", "ZG-205Z/A", "ZG-205ZL", "ZG-210Z", "ZG-223Z", "ZG-225Z", "ZG-226Z", "ZG-227Z", "ZG-227ZL",
	"ZG-227ZP", "ZG-228Z", "ZG-229Z", "ZG-301A", "ZG-301Z-MOTO", "ZG-302ZL", "ZG-302ZM", "ZP-301Z", "ZS-300Z", "ZS-302Z",
	"ZS-304Z", "ZS-SF00",
}

// silentModels acknowledge their settings, but not the commands for a switch, a light or a cover.
var silentModels = []string{
	"1402767", "316GLEDRF", "3RSS007Z", "99432", "AX_Valve_Controller", "CTM_DimmerPille", "CTM_MBD_Dim", "DD10Z", "FLS-A",
	"GL-C-007-1ID", "GL-C-008-1ID", "GL-C-008-2ID", "GL-C-008P", "GL-C-008S", "GL-SD-001", "GL-SD-003P", "HALO", "HALO+",
	"M9Pro", "MBD-S", "R7060", "TB26-3", "TS0003", "TS0003_1", "TS0108", "U2-86K11ND10-ZD", "U2-86K21ND10-ZD",
	"U2-86K31ND10-ZD", "ZS057-D0Z", "ZW-EU-4C", "mTouch_Astro", "mTouch_Dim",
}

// acknowledges reports whether the gateway waits for the device's answer when it sets a field.
func (z *zigbeeDevice) acknowledges(field string) bool {
	if z.modelID == tuyaDataPoints || slices.Contains(dataPointModels, z.model) {
		return false
	}
	e := z.fields[field]
	isCommand := e != nil && slices.Contains([]string{"switch", "light", "cover"}, e.group)
	return !isCommand || !slices.Contains(silentModels, z.model)
}
