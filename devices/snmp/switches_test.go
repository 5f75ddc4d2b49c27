package snmp

import (
	"fmt"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
)

const (
	isProCurveStack = "M.1.2.0=.1.3.6.1.4.1.11.2.3.7.8.5.2; "
	isArista        = "M.1.2.0=.1.3.6.1.4.1.30065.1.3011; "
	isNetgear       = "M.1.2.0=.1.3.6.1.4.1.4526.100.1.1; "
	isPowerConnect  = "M.1.2.0=.1.3.6.1.4.1.674.10895.3054; "
	isZyxel         = "M.1.2.0=.1.3.6.1.4.1.890.1.15; "
	isEdgeSwitch    = "M.1.1.0=EdgeSwitch 24-Port 250W, 1.8.0.5106045, Linux 3.6.5; "
	isArubaCX       = "M.1.2.0=.1.3.6.1.4.1.47196.4.1.1.1.100; "
	isJuniper       = "E.2636.3.1.3.0=AB1234; "
	isHuawei        = "E.2011.5.25.31.1.1.1.1.5.9=3; "
	isH3C           = "E.25506.2.6.1.1.1.1.6.9=3; "

	upPort = "M.2.2.1.2.5=uplink; M.2.2.1.8.5=1; "
)

// columnsOf gives the cells of one row, from pairs of a column's number and its value.
func columnsOf(entry, index string, pairs ...any) string {
	var list []string
	for i := 0; i < len(pairs); i += 2 {
		list = append(list, fmt.Sprintf("%s.%d.%s=%v", entry, pairs[i], index, pairs[i+1]))
	}
	return strings.Join(list, "; ")
}

// switchFault is a healthy device, a change to it, and the checks that then fail.
type switchFault struct{ healthy, fault, want string }

// trySwitchFaults expects no failing check before each fault and after its repair.
func trySwitchFaults(t *testing.T, faults map[string]switchFault) {
	t.Helper()
	library := shippedProfiles(t)
	for name, c := range faults {
		t.Run(name, func(t *testing.T) {
			w := newWatched(t, library, c.healthy)
			w.after(t, "", "")
			w.put(objectsOf(c.fault)...)
			w.poll(t) // a fallback needs two polls
			w.after(t, "", c.want)
			w.after(t, c.healthy, "")
		})
	}
}

func TestSwitchesThatLoseRedundancy(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	const (
		stackWise = "E.9.9.500.1."
		vsf       = "E.47196.4.1.1.3.15.1."
		hpStack   = "E.11.2.14.11.5.1.69.1."
		iStack    = "E.2011.5.25.183.1."
		vcPort    = "E.2636.3.40.1.4.1.2.1"
		vlt       = "E.6027.3.17.1.1.1"
	)
	trySwitchFaults(t, map[string]switchFault{
		"a Catalyst's ring":      {isCisco + stackWise + "1.3.0=1; " + stackWise + "2.2.1.1.50=1", stackWise + "1.3.0=2; " + stackWise + "2.2.1.1.50=2", "stack_ring redundancy warning"},
		"a Catalyst's member":    {isCisco + stackWise + "2.1.1.6.2001=4", stackWise + "2.1.1.6.2001=11", "2001 redundancy critical"},
		"a state without a name": {isCisco + stackWise + "2.1.1.6.2001=4", stackWise + "2.1.1.6.2001=77", "2001 redundancy warning"},
		"a Catalyst on its own": {
			isCisco + stackWise + "1.3.0=2; " + stackWise + "2.1.1.6.2001=9; " + stackWise + "2.2.1.1.50=2; E.9.9.176.1.1.2.0=14; E.9.9.176.1.1.4.0=2", "E.9.9.176.1.1.4.0=1", "",
		},
		"a standby supervisor":     {isCisco + "E.9.9.176.1.1.4.0=9", "E.9.9.176.1.1.4.0=2", "peer_supervisor_state redundancy warning"},
		"a Virtual Chassis port":   {isJuniper + columnsOf(vcPort, "0.1.97", 3, 1, 4, 1), vcPort + ".4.0.1.97=2", "0/a redundancy warning"},
		"one that is shut down":    {isJuniper + columnsOf(vcPort, "0.1.97", 3, 1, 4, 1), columnsOf(vcPort, "0.1.97", 3, 2, 4, 2), ""},
		"a routing engine":         {"E.2636.3.1.14.1.7.9.2.0.0=3; E.2636.3.1.15.1.8.9.2.0.0=6", "E.2636.3.1.14.1.7.9.2.0.0=4", "9/2/0/0 redundancy warning"},
		"a VSF ring":               {isArubaCX + vsf + "1.1.0=no_split; " + vsf + "1.2.0=ring", vsf + "1.2.0=chain", "stack_topology redundancy warning"},
		"a VSF split":              {isArubaCX + vsf + "1.1.0=no_split; " + vsf + "1.2.0=ring", vsf + "1.1.0=fragment_active; " + vsf + "1.2.0=chain", "stack_state redundancy critical"},
		"a VSF member":             {isArubaCX + vsf + "2.1.3.2=ready; " + vsf + "2.1.3.3=not_present", vsf + "2.1.3.2=not_present", "2 redundancy critical"},
		"a VSX link":               {isArubaCX + "E.47196.4.1.1.3.7.2.1.1.0=3; E.47196.4.1.1.3.7.2.2.1.0=3", "E.47196.4.1.1.3.7.2.1.1.0=2; E.47196.4.1.1.3.7.2.2.1.0=4", "vsx_link redundancy warning"},
		"a ProCurve's split":       {isProCurveStack + hpStack + "1.2.0=2; " + hpStack + "1.4.0=2", hpStack + "1.2.0=4; " + hpStack + "1.4.0=1", "stack_state redundancy critical"},
		"a ProCurve's member":      {isProCurveStack + hpStack + "3.1.9.2=4; " + hpStack + "3.1.9.3=2", hpStack + "3.1.9.2=1", "2 redundancy critical"},
		"an iStack ring":           {isHuawei + iStack + "2.0=1; " + iStack + "21.1.5.1.1=1", iStack + "2.0=2; " + iStack + "21.1.5.1.1=2", "stack_topology redundancy warning"},
		"an iStack port":           {isHuawei + iStack + "21.1.5.1.1=1; " + iStack + "21.1.5.1.2=2", iStack + "21.1.5.1.1=2", "1/1 redundancy warning"},
		"an IRF ring":              {isH3C + "E.25506.2.91.1.7.0=2", "E.25506.2.91.1.7.0=1", "stack_topology redundancy warning"},
		"an Extreme's member":      {"E.1916.1.33.2.1.3.2=1; E.1916.1.1.2.2.1.5.2=5", "E.1916.1.33.2.1.3.2=2; E.1916.1.1.2.2.1.5.2=4", "2 redundancy critical"},
		"a Netgear's member":       {isNetgear + "E.4526.10.13.2.2.1.11.2=1; E.4526.10.13.2.2.1.11.3=6", "E.4526.10.13.2.2.1.11.2=6", "2 redundancy critical"},
		"a Zyxel's ring":           {isZyxel + "E.890.1.15.3.97.2.3.0=2", "E.890.1.15.3.97.2.3.0=1", "stack_topology redundancy warning"},
		"a Small Business ring":    {"E.9.6.1.101.107.6.0=2", "E.9.6.1.101.107.6.0=1", "stack_topology redundancy warning"},
		"a D-Link's ring":          {"E.171.12.11.1.9.5.0=3", "E.171.12.11.1.9.5.0=2", "stack_topology redundancy warning"},
		"an ICX member":            {"E.1991.1.1.3.31.2.2.1.5.2=2", "E.1991.1.1.3.31.2.2.1.5.2=3", "2 redundancy critical"},
		"a VLT peer and its links": {"E.6027.3.26.1.3.4.1.8.1=1; " + columnsOf(vlt, "1", 6, 1, 7, 1, 8, 1), columnsOf(vlt, "1", 6, 2, 7, 2, 8, 2), "1 redundancy warning"},
	})
}

func TestFansThatStop(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	const (
		sensor, cisco, netgear = "M.99.1.1.1", "E.9.9.91.1.1.1.1", "E.4526.10.43.1.6.1"
		routerFan              = "E.14988.1.1.3.100.1.3.7001="
	)
	fan := func(entry string) string { return columnsOf(entry, "7", 1, 10, 2, 9, 3, 0, 4, 5000, 5, 1) }
	trySwitchFaults(t, map[string]switchFault{
		"at 0 rpm, beside one that never turned": {fan(sensor) + "; " + columnsOf(sensor, "8", 1, 10, 2, 9, 3, 0, 4, 0, 5, 1), sensor + ".4.7=0", "7 fan critical"},
		"with a failed sensor":                   {fan(sensor), columnsOf(sensor, "7", 4, 0, 5, 3), "7 fan critical"},
		"with a state as well": {
			fan(sensor) + "; M.47.1.1.1.1.5.6=7; M.131.1.1.1.3.6=3", sensor + ".4.7=0; M.131.1.1.1.3.6=2", "6 fan critical",
		},
		"Arista":                   {isArista + fan(sensor), sensor + ".4.7=0", "7 fan critical"},
		"Cisco":                    {isCisco + fan(cisco), cisco + ".4.7=0", "7 fan critical"},
		"Cisco without a status":   {isCisco + columnsOf(cisco, "7", 1, 10, 2, 9, 3, 0, 4, 5000), cisco + ".4.7=0", "7 fan critical"},
		"Extreme":                  {"E.1916.1.1.1.9.1.4.1=6000", "E.1916.1.1.1.9.1.4.1=0", "1 fan critical"},
		"Zyxel, with a state":      {isZyxel + columnsOf("E.890.1.15.3.26.1.1.1", "1", 3, 6000, 7, "Normal"), columnsOf("E.890.1.15.3.26.1.1.1", "1", 3, 0, 7, "Error"), "1 fan critical"},
		"Netgear":                  {isNetgear + columnsOf(netgear, "1.0", 3, 2, 4, 4000, 5, 30), netgear + ".4.1.0=0", "1.0 fan critical"},
		"Netgear, switched off":    {isNetgear + columnsOf(netgear, "1.0", 3, 2, 4, 4000, 5, 30), columnsOf(netgear, "1.0", 4, 0, 5, 0), ""},
		"MikroTik":                 {"M.1.1.0=RouterOS CCR1036; E.14988.1.1.3.11.0=400; " + routerFan + "4000", routerFan + "0", "fan1_speed fan critical"},
		"MikroTik, cool enough":    {"M.1.1.0=RouterOS CRS317; E.14988.1.1.3.11.0=400; " + routerFan + "4000", routerFan + "0", ""},
		"MikroTik, not any longer": {"M.1.1.0=RouterOS CRS317; E.14988.1.1.3.11.0=400; " + routerFan + "4000", routerFan + "0; E.14988.1.1.3.11.0=600", "fan1_speed fan critical"},
	})
}

func TestOpticalLevels(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	const (
		dom, xcvr, ddm = "E.2636.3.60.1.1.1.1", "E.11.2.14.11.5.1.82.1.1.1.1", "E.11863.6.96.1."
		huawei, zyxel  = "E.2011.5.25.31.1.1.3.1", "E.890.1.15.3.84.1.2.1"
		aruba, nexus   = "E.47196.4.1.1.3.27.1.2.", "E.9.9.91.1.1.1.1"
		limit          = "E.9.9.91.1.2.1.1"
	)
	juniper := isJuniper + upPort + columnsOf(dom, "5", 5, -500, 7, -200, 9, 100, 10, -2000, 11, -100, 12, -1800)
	trySwitchFaults(t, map[string]switchFault{
		"Juniper, weak":       {juniper, dom + ".5.5=-1900", "uplink optical-level warning"},
		"Juniper, too strong": {juniper, dom + ".5.5=150", "uplink optical-level critical"},
		"Juniper, dark":       {juniper, dom + ".5.5=-2600; M.2.2.1.8.5=2", "uplink port-down warning"},
		"ProCurve, with limits in microwatts": {
			isProCurveStack + upPort + columnsOf(xcvr, "5", 9, 1, 15, -5000, 34, 10000, 35, 100, 36, 8000, 37, 200), xcvr + ".15.5=-17500", "uplink optical-level warning",
		},
		"TP-Link, in milliwatts": {
			columnsOf(ddm+"6.1.1", "5", 2, "1.0", 3, "0.01") + "; " + ddm + "7.1.1.6.5=0.25; " + ddm + "7.1.1.6.6=N/A", ddm + "7.1.1.6.5=0.009", "5 optical-level critical",
		},
		"Aruba":  {isArubaCX + upPort + columnsOf(aruba+"1.1", "5", 28, "2.0", 29, "0.05") + "; " + aruba + "2.1.12.5.1=0.5", aruba + "2.1.12.5.1=0.04", "uplink optical-level critical"},
		"Huawei": {columnsOf(huawei, "5", 13, -1400, 14, 200, 20, -1200, 32, "-270.19,-300"), huawei + ".32.5=-1300.50,-300", "5 optical-level warning"},
		"H3C": {
			isH3C + upPort + columnsOf("E.25506.2.70.1.1.1", "5", 12, -500, 34, 10000, 35, 100) + "; E.25506.2.70.1.1.1.12.6=2147483647", "E.25506.2.70.1.1.1.12.5=-2100", "uplink optical-level critical",
		},
		"D-Link":         {upPort + columnsOf("E.171.14.72.1.4.1.1", "5", 25, 4000, 27, 15000, 30, 200), "E.171.14.72.1.4.1.1.25.5=150", "uplink optical-level critical"},
		"Zyxel":          {isZyxel + upPort + columnsOf(zyxel, "5.5", 2, 100, 3, -2000, 5, -1800, 6, -500, 7, "RxPower"), zyxel + ".6.5.5=-1900", "uplink optical-level warning"},
		"Small Business": {upPort + columnsOf("E.9.6.1.101.90.1.2.1", "5.9", 3, -5000, 5, 2), "E.9.6.1.101.90.1.2.1.5.5.9=5", "uplink optical-level critical"},
		"ICX":            {upPort + "E.1991.1.1.3.3.6.1.3.5=-002.8257 dBm: Normal", "E.1991.1.1.3.3.6.1.3.5=-017.1000 dBm: Low-Warn", "uplink optical-level warning"},
		"IOS XR, with limits of 0 that are not in use": {
			isCisco + columnsOf(nexus, "5", 1, 14, 2, 8, 3, 0, 4, -2500) + "; " + columnsOf(limit, "5.1", 2, 10, 3, 2, 4, -15000) + "; " +
				columnsOf(limit, "5.2", 2, 30, 3, 2, 4, 0) + "; " + columnsOf(limit, "5.3", 2, 30, 3, 4, 4, 0) + "; M.47.1.1.1.1.7.5=Rx",
			nexus + ".4.5=-15500", "Rx sensor warning",
		},
		"a Nexus without light": {
			isCisco + columnsOf(nexus, "5", 1, 14, 2, 8, 3, 0, 4, -2500) + "; " + columnsOf(limit, "5.1", 2, 10, 3, 4, 4, -1000), nexus + ".4.5=0", "",
		},
	})
}

func TestFaultsThatSwitchesDeclare(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	const fru, operating, gauge = "E.2636.3.1.15.1.", "E.2636.3.1.13.1.6.", "E.14988.1.1.3.100.1"
	const huaweiPower = "E.2011.5.25.31.1.1.18.1"
	trySwitchFaults(t, map[string]switchFault{
		"a Cisco line card":       {isCisco + "E.9.9.117.1.2.1.1.2.9=2; E.9.9.117.1.1.2.1.2.9=2", "E.9.9.117.1.2.1.1.2.9=7; E.9.9.117.1.1.2.1.2.9=8", "9 hardware critical"},
		"one that is powered off": {isCisco + "E.9.9.117.1.2.1.1.2.9=2; E.9.9.117.1.1.2.1.2.9=2", "E.9.9.117.1.2.1.1.2.9=15; E.9.9.117.1.1.2.1.2.9=3", ""},
		"a Cisco chassis alarm":   {isCisco + "E.9.5.1.2.12.0=1", "E.9.5.1.2.12.0=2", "major_alarm overall-status critical"},
		"a Juniper line card":     {fru + "8.7.1.0.0=6; " + fru + "8.7.2.0.0=2", fru + "8.7.1.0.0=8", "7/1/0/0 hardware critical"},
		"one taken offline":       {fru + "8.7.1.0.0=6; " + fru + "10.7.1.0.0=2", fru + "8.7.1.0.0=8; " + fru + "10.7.1.0.0=7", ""},
		"a Juniper fan in two tables, with its alarm": {
			fru + "8.4.1.0.0=6; " + operating + "4.1.0.0=2; E.2636.3.4.2.3.1.0=2", fru + "8.4.1.0.0=8; " + operating + "4.1.0.0=6; E.2636.3.4.2.3.1.0=3", "4/1/0/0 fan critical",
		},
		"a Juniper's minor alarm":          {isJuniper + "E.2636.3.4.2.3.1.0=2; E.2636.3.4.2.2.1.0=2", "E.2636.3.4.2.2.1.0=3", "red_alarm overall-status warning"},
		"a stacked ProCurve's fan":         {isProCurveStack + "E.11.2.14.11.5.1.54.2.1.1.4.1=5", "E.11.2.14.11.5.1.54.2.1.1.4.1=0", "1 fan critical"},
		"its supply without a cord":        {isProCurveStack + "E.11.2.14.11.5.1.55.1.1.1.2.1=3", "E.11.2.14.11.5.1.55.1.1.1.2.1=2", "1 power-supply critical"},
		"an H3C's supply":                  {isH3C + "E.25506.8.35.9.1.2.1.2.1=1; E.25506.8.35.9.1.2.1.2.2=3", "E.25506.8.35.9.1.2.1.2.1=2", "1 power-supply critical"},
		"a Huawei's board":                 {isHuawei + "E.2011.5.25.31.1.1.1.1.2.9=3", "E.2011.5.25.31.1.1.1.1.2.9=2", "9 hardware critical"},
		"a Huawei's supply that is pulled": {isHuawei + columnsOf(huaweiPower, "0.1", 5, 1, 6, 1) + "; " + huaweiPower + ".5.0.2=2", huaweiPower + ".5.0.1=2", "0/1 power-supply critical"},
		"a MikroTik's supply":              {columnsOf(gauge, "7401", 2, "psu1-state", 3, 0, 4, 6), gauge + ".3.7401=1", "psu1-state power-supply critical"},
		"a FortiSwitch's supply":           {"E.12356.106.4.1.2.0=3; " + columnsOf("M.99.1.1.1", "6", 1, 12, 4, 1, 5, 1), "M.99.1.1.1.4.6=2", "6 power-supply critical"},
		"an OS10 fan tray":                 {"E.674.11000.5000.100.4.1.2.2.1.4.1=1", "E.674.11000.5000.100.4.1.2.2.1.4.1=8", "1 fan critical"},
		"a PowerConnect's summary":         {isPowerConnect + "E.674.10895.3000.1.2.110.1.0=3", "E.674.10895.3000.1.2.110.1.0=5", "global_status overall-status critical"},
		"an EdgeSwitch that is hot":        {isEdgeSwitch + "E.4413.1.1.43.1.8.1.4.1.0=1; E.4413.1.1.43.1.8.1.5.1.0=60", "E.4413.1.1.43.1.8.1.4.1.0=3", "1/0 temperature critical"},
		"a smart Netgear's supply":         {isNetgear + "E.4526.11.43.1.7.1.3.1.0=2", "E.4526.11.43.1.7.1.3.1.0=5", "1.0 power-supply critical"},
		"a Zyxel's voltage":                {isZyxel + "E.890.1.15.3.26.1.3.1.8.1=Normal", "E.890.1.15.3.26.1.3.1.8.1=Error", "1 sensor warning"},
		"an Aruba CX's supply":             {isArubaCX + "E.47196.4.1.1.3.11.2.1.1.4.1.1=ok; E.47196.4.1.1.3.11.2.1.1.11.1.2=1", "E.47196.4.1.1.3.11.2.1.1.4.1.1=fault_input", "1.1 power-supply critical"},
		"a supply that has only a sensor":  {"M.47.1.1.1.1.7.4=PSU 1; " + columnsOf("M.99.1.1.1", "4", 1, 6, 4, 50, 5, 1), "M.99.1.1.1.5.4=3", "PSU 1 power-supply warning"},
		"a module of any other make":       {"M.47.1.1.1.1.5.6=9; M.131.1.1.1.3.6=3", "M.131.1.1.1.3.6=2", "6 hardware critical"},
	})
}

func TestInventoryOfSwitches(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	library := shippedProfiles(t)
	for objects, want := range map[string]string{
		isCisco + "M.1.1.0=Cisco IOS XR Software (8000), Version 7.4.1[Default]":                               "||7.4.1",
		isJuniper + "M.1.1.0=Juniper Networks, Inc. ex2300-24t Ethernet Switch, kernel JUNOS 21.4R3.15, Build": "ex2300-24t|AB1234|21.4R3.15",
		isArista + "M.1.1.0=Arista Networks EOS version 4.30.1F running on an Arista Networks DCS-7010T-48":    "DCS-7010T-48||4.30.1F",
		isProCurveStack + "M.1.1.0=Aruba JL256A 2930F-48G Switch, revision WC.16.10.0009, ROM WC.16.01":        "JL256A 2930F-48G||WC.16.10.0009",
		isNetgear + "M.1.1.0=GS748Tv5 ProSafe 48-port Smart Switch, 6.3.1.19, B1.0.0.4":                        "GS748Tv5||6.3.1.19",
		isPowerConnect + "M.1.1.0=Dell Networking N3024, 6.5.1.3, Linux 3.6.5":                                 "Dell Networking N3024||6.5.1.3",
		isEdgeSwitch + "E.4413.1.1.1.1.1.4.0=F0A1":                                                             "EdgeSwitch 24-Port 250W|F0A1|1.8.0.5106045",
		"M.1.1.0=ExtremeXOS (X440G2-24t) version 30.7.1.1 by someone; E.1916.1.1.1.16.0=800615-00-07 1234N-5":  "X440G2-24t|1234N-5|30.7.1.1",
		"E.12356.106.4.1.1.0=FortiSwitch-124F v7.2.5,build0453":                                                "FortiSwitch-124F||7.2.5",
	} {
		record := automatic(t, library, objects).record
		var got []string
		for _, name := range []string{"model", "serial_number", "software_version"} {
			got = append(got, record.Named(name).Value.Text())
		}
		if strings.Join(got, "|") != want {
			t.Errorf("%s: got %q, expected %s", objects, got, want)
		}
	}
}

// TestFortiSwitchTemperature: the decimal place that the device declares would make 40 °C into 4.
func TestFortiSwitchTemperature(t *testing.T) {
	needs.Time(t)
	w := automatic(t, shippedProfiles(t), "E.12356.106.4.1.2.0=3; "+columnsOf("M.99.1.1.1", "4", 1, 8, 2, 9, 3, 1, 4, 40, 5, 1))
	if got := healthOf(w.record); got != "cpu_percent=3 temperature=40" {
		t.Errorf("got %s", got)
	}
}

// TestAristaWithoutLight: a doubtful reading would leave the checks of each dark port unknown.
func TestAristaWithoutLight(t *testing.T) {
	needs.Time(t)
	w := automatic(t, shippedProfiles(t), isArista+columnsOf("M.99.1.1.1", "4", 1, 6, 2, 8, 3, 4, 4, -1_000_000_000, 5, 1))
	if u := w.record.At("sensors", "4").Named("reading"); u.Quality != qualityUnsupported {
		t.Errorf("the reading is %s, %s", u.Value, u.Quality)
	}
}
