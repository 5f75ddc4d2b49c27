package snmp

import (
	"strings"
	"testing"

	"banyan/internal/testing/needs"
)

const (
	fortiHA       = "E.12356.101.13.2.1.1"
	fortiTunnel   = "E.12356.101.12.2.2.1"
	isFortiGate   = "E.12356.101.4.1.3.0=5; "
	isCheckPoint  = "E.2620.1.6.7.2.4.0=5; "
	ikeTunnel     = "E.9.9.171.1.2.3.1"
	sonicTunnel   = "E.8741.1.3.2.1.1.1"
	documentation = "2.16.32.1.13.184.0.0.0.0.0.0.0.0.0.0.0.1" // 2001:db8::1 as an index

	fortiPair = isFortiGate + "E.12356.101.13.1.1.0=3; " + fortiHA + ".2.1=FG-A; " + fortiHA + ".12.1=1; " + fortiHA + ".2.2=FG-B; " + fortiHA + ".12.2=1"
)

func TestFirewallsThatLoseRedundancy(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	pan := func(own, peer string) string { return "E.25461.2.1.2.1.11.0=" + own + "; E.25461.2.1.2.1.12.0=" + peer }
	asa := func(link, primary, secondary string) string {
		const state = "E.9.9.147.1.2.1.1.1.3."
		return state + "4=" + link + "; " + state + "6=" + primary + "; " + state + "7=" + secondary
	}
	sophos := func(mode, own, peer int) string { return columnsOf("E.2604.5.1.4", "0", 1, mode, 4, own, 5, peer) }
	cluster := func(started, state string, code int) string {
		return isCheckPoint + columnsOf("E.2620.1.5", "0", 5, started, 6, state, 101, code)
	}
	const f5 = "E.3375.2.1.14."
	trySwitchFaults(t, map[string]switchFault{
		"a Palo Alto":             {pan("passive", "active"), pan("non-functional", "active"), "ha_state redundancy critical"},
		"its peer":                {pan("active", "passive"), pan("active", "unknown"), "ha_peer_state redundancy critical"},
		"both active":             {pan("active", "passive"), pan("active", "active"), "ha_peer_state redundancy critical"},
		"a Palo Alto on its own":  {pan("disabled", "unknown"), pan("disabled", "unknown"), ""},
		"an ASA's standby unit":   {asa("2", "9", "10"), asa("3", "9", "4"), "primary_unit redundancy critical"},
		"its failover link":       {asa("2", "9", "10"), asa("3", "9", "10"), "failover_link redundancy warning"},
		"an ASA that fails over":  {asa("2", "9", "10"), asa("2", "10", "9"), ""},
		"an ASA on its own":       {asa("3", "3", "3"), asa("3", "3", "3"), ""},
		"a FortiGate out of sync": {fortiPair, fortiHA + ".12.2=0", "FG-B redundancy warning"},
		"a FortiGate on its own":  {isFortiGate + "E.12356.101.13.1.1.0=1; " + columnsOf(fortiHA, "1", 2, "FG-A", 12, 0), fortiHA + ".12.1=0", ""},
		"a Sophos without a peer": {sophos(1, 3, 1), sophos(1, 2, 4), "ha_state redundancy critical"},
		"a Sophos on its own":     {sophos(0, 0, 0), sophos(0, 2, 0), ""},
		"a Check Point":           {cluster("yes", "active", 0), cluster("yes", "Active Attention", 1), "ha_state redundancy warning"},
		"one whose cluster stops": {cluster("yes", "standby", 0), cluster("no", "standby", 0), "ha_state redundancy warning"},
		"one on its own":          {cluster("no", "ClusterXL inactive or machine is down", 2), "E.2620.1.5.101.0=2", ""},
		"a virtual system":        {cluster("yes", "active", 0) + "; " + columnsOf("E.2620.1.16.22.1.1", "2.0", 3, "vs1", 9, "Active"), "E.2620.1.16.22.1.1.9.2.0=Down", "vs1 redundancy warning"},
		"an F5 out of sync":       {f5 + "1.1.0=3; " + f5 + "3.1.0=4", f5 + "1.1.0=5", "sync_state redundancy warning"},
		"an F5 that is offline":   {f5 + "1.1.0=3; " + f5 + "3.1.0=3", f5 + "1.1.0=5; " + f5 + "3.1.0=1", "failover_state redundancy critical"},
		"a ZoneDirector":          {columnsOf("E.25053.1.2.1.1.1.1", "0", 30, 1, 31, 1), "E.25053.1.2.1.1.1.1.31.0=2", "ha_peer_state redundancy warning"},
		"CARP":                    {columnsOf("E.30155.6.2.2.1", "1", 2, "carp0", 7, 1), "E.30155.6.2.2.1.7.1=0", "carp0 redundancy warning"},
	})
}

func TestFaultsThatAppliancesDeclare(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	const (
		sophos, sophosTunnel = "E.2604.5.1.", "E.2604.5.1.6.1.1.1.1"
		gaiaTunnel, sdwan    = "E.2620.500.9002.1", "E.12356.101.4.9.2.1"
		server, instant      = "E.3375.2.2.10.13.2.1", "E.14823.2.3.3.1.2."
		mac                  = "2.0.0.0.0.1"
	)
	trySwitchFaults(t, map[string]switchFault{
		"a tunnel, beside one that was never up": {
			isFortiGate + columnsOf(fortiTunnel, "1.1", 2, "hq", 3, "hq-lan", 20, 2) + "; " + columnsOf(fortiTunnel, "2.1", 2, "old", 3, "old", 20, 1),
			fortiTunnel + ".20.1.1=1", "hq-lan vpn-tunnel critical",
		},
		"a Sophos tunnel":          {columnsOf(sophosTunnel, "1", 2, "hq", 9, 1, 10, 1), sophosTunnel + ".9.1=0", "hq vpn-tunnel critical"},
		"one that is partly up":    {columnsOf(sophosTunnel, "1", 2, "hq", 9, 1, 10, 1), sophosTunnel + ".9.1=2", "hq vpn-tunnel warning"},
		"one that is switched off": {columnsOf(sophosTunnel, "1", 2, "hq", 9, 1, 10, 1), columnsOf(sophosTunnel, "1", 9, 0, 10, 0), ""},
		"a Check Point tunnel in two tables": {
			isCheckPoint + columnsOf(gaiaTunnel, "192.0.2.7.0", 2, "hq", 3, 3, 11, 2) + "; " + columnsOf("E.2620.500.9003.1", "192.0.2.7.0", 2, "hq", 3, 3),
			gaiaTunnel + ".3.192.0.2.7.0=131; E.2620.500.9003.1.3.192.0.2.7.0=131", "hq vpn-tunnel critical",
		},
		"one that is idle": {isCheckPoint + columnsOf(gaiaTunnel, "192.0.2.7.0", 2, "hq", 3, 3, 11, 1), gaiaTunnel + ".3.192.0.2.7.0=129", ""},
		"an SD-WAN member with two probes": {
			isFortiGate + columnsOf(sdwan, "1", 2, "dns", 4, 0, 14, "wan1") + "; " + columnsOf(sdwan, "2", 2, "web", 4, 0, 14, "wan1"),
			sdwan + ".4.1=1; " + sdwan + ".4.2=1", "wan1 link-monitor warning",
		},
		"a FortiGate's fan":       {columnsOf("E.12356.101.4.3.2.1", "1", 2, "FAN1", 3, "6000", 4, 0), "E.12356.101.4.3.2.1.3.1=0", "FAN1 fan critical"},
		"one in alarm too":        {columnsOf("E.12356.101.4.3.2.1", "1", 2, "FAN1", 3, "6000", 4, 0), columnsOf("E.12356.101.4.3.2.1", "1", 3, 0, 4, 1), "FAN1 fan critical"},
		"a Sophos fan":            {sophos + "9.3.1.2.1=4800", sophos + "9.3.1.2.1=0", "1 fan critical"},
		"its only supply":         {sophos + "9.4.1.2.1=1; " + sophos + "9.4.1.2.2=2", sophos + "9.4.1.2.1=2", "1 power-supply critical"},
		"its service":             {sophos + "3.10.0=3; " + sophos + "3.1.0=1", sophos + "3.10.0=5", "IPS appliance-service warning"},
		"its licence":             {sophos + "5.3.1.0=3; " + sophos + "5.3.2.0=Dec 31 2030; " + sophos + "5.4.1.0=4", sophos + "5.3.1.0=4", "Web protection licence warning"},
		"a Check Point's status":  {isCheckPoint + "E.2620.1.6.101.0=0", "E.2620.1.6.101.0=2", "system_status overall-status critical"},
		"its array":               {"E.2620.1.6.7.7.1.1.6.1.0=0; E.2620.1.6.101.0=0", "E.2620.1.6.7.7.1.1.6.1.0=1; E.2620.1.6.101.0=2", "1.0 raid critical"},
		"its licence to filter":   {"E.2620.1.43.1.1.0=valid", "E.2620.1.43.1.1.0=expired", "url_filtering_licence licence warning"},
		"Panorama":                {"E.25461.2.1.2.4.1.0=connected; E.25461.2.1.2.4.2.0=not-connected", "E.25461.2.1.2.4.1.0=not-connected", "panorama_status appliance-service warning"},
		"a packet filter":         {"M.1.1.0=pfSense fw 2.7.2-RELEASE; E.12325.1.200.1.1.1.0=1", "E.12325.1.200.1.1.1.0=2", "filter_state appliance-service warning"},
		"a virtual server":        {"E.3375.2.1.4.2.0=17.1; " + columnsOf(server, "1.97", 2, 1, 3, 1), server + ".2.1.97=3", "a virtual-server critical"},
		"an Aruba's access point": {"E.14823.2.2.1.2.1.30.0=5; " + columnsOf("E.14823.2.2.1.5.2.1.4.1", mac, 3, "hall", 19, 1), "E.14823.2.2.1.5.2.1.4.1.19." + mac + "=2", "hall access-point warning"},
		"one of a cluster, with its radio": {
			columnsOf(instant+"1.1", mac, 2, "hall", 11, 1) + "; " + instant + "2.1.20." + mac + ".0=1",
			instant + "1.1.11." + mac + "=2; " + instant + "2.1.20." + mac + ".0=2", "hall access-point warning",
		},
		"a ZoneDirector's":            {columnsOf("E.25053.1.2.2.1.1.2.1.1", "6."+mac, 2, "hall", 3, 1), "E.25053.1.2.2.1.1.2.1.1.3.6." + mac + "=0", "hall access-point warning"},
		"a Cisco controller's supply": {"E.14179.1.1.5.1.0=5; E.14179.1.1.3.3.0=1; E.14179.1.1.3.5.0=0", "E.14179.1.1.3.3.0=0", "supply1_working power-supply critical"},
	})
}

func TestBGPPeersInTheMakersTables(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	const (
		cisco, arista, huawei = "E.9.9.187.1.2.5.1", "E.30065.4.1.1.2.1", "E.2011.5.25.177.1.1.2.1"
		standard, peer        = "M.15.3.1.2.192.0.2.7=", "1.4.192.0.2.7"
		down                  = "2001:db8::1 bgp-peer critical"
	)
	trySwitchFaults(t, map[string]switchFault{
		"Cisco":     {columnsOf(cisco, documentation, 3, 6, 4, 2), columnsOf(cisco, documentation, 3, 3), down},
		"shut down": {columnsOf(cisco, documentation, 3, 6, 4, 2), columnsOf(cisco, documentation, 3, 1, 4, 1), ""},
		"in three tables": {
			standard + "6; " + cisco + ".3." + peer + "=6; E.9.9.187.1.2.9.1.5.1." + peer + "=6",
			standard + "3; " + cisco + ".3." + peer + "=3; E.9.9.187.1.2.9.1.5.1." + peer + "=3", "192.0.2.7 bgp-peer critical",
		},
		"the same address in a VRF": {
			standard + "6; " + arista + ".13.1." + peer + "=6; " + arista + ".13.2." + peer + "=6", arista + ".13.2." + peer + "=1", "192.0.2.7 (2." + peer + ") bgp-peer critical",
		},
		"Dell OS10":                  {"E.674.11000.5000.200.1.1.2.1.13.1." + documentation + "=6", "E.674.11000.5000.200.1.1.2.1.13.1." + documentation + "=2", down},
		"one that OS10 calls halted": {columnsOf("E.674.11000.5000.200.1.1.2.1", "1."+documentation, 12, 1, 13, 6), "E.674.11000.5000.200.1.1.2.1.13.1." + documentation + "=1", down},
		"Nokia":                      {columnsOf("E.6527.3.1.2.14.4.7.1", "2."+documentation, 6, 2, 59, 6), "E.6527.3.1.2.14.4.7.1.59.2." + documentation + "=3", down},
		"FireBrick":                  {"E.24693.100.179.1.1.4." + documentation + "=5", "E.24693.100.179.1.1.4." + documentation + "=6", down},
		"Huawei, with two families": {
			huawei + ".5.0.2.1." + documentation + "=6; " + huawei + ".5.0.2.128." + documentation + "=6",
			huawei + ".5.0.2.1." + documentation + "=1; " + huawei + ".5.0.2.128." + documentation + "=1", down,
		},
		"Juniper": {columnsOf("E.2636.5.1.1.2.1.1.1", "9.1.10.0.0.1.1.65.66.67.68", 2, 6, 3, 2, 11, "ABCD"), "E.2636.5.1.1.2.1.1.1.2.9.1.10.0.0.1.1.65.66.67.68=3", "65.66.67.68 bgp-peer critical"},
	})
}

func TestLargeASNumberIsNotNegative(t *testing.T) {
	needs.Time(t)
	w := automatic(t, shippedProfiles(t), columnsOf("M.15.3.1", "192.0.2.7", 2, 6, 9, -94967295))
	peers := w.record.At("bgp_peers")
	if got := peers.At(peers.Children()[0]).Named("remote_as").Value.String(); got != "4200000001" {
		t.Errorf("got AS %s", got)
	}
}

// TestRowsThatVanishByName is about tables that list only what works, under an index that changes.
func TestRowsThatVanishByName(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	library := shippedProfiles(t)
	const site, ciscoAP, srx = "65.66.67.68", "E.14179.2.2.1.1", "E.2636.3.52.1.2.2.1"
	ike := func(index string) string { return columnsOf(ikeTunnel, index, 7, site, 8, "ABCD", 35, 1) }
	sonic := func(index, name string) string { return columnsOf(sonicTunnel, index, 7, "today", 14, name) }
	for name, c := range map[string]struct{ table, before, renumbered, without, want string }{
		"a Cisco tunnel": {
			ikeTunnel, ike("5") + "; " + ike("6") + "; " + columnsOf(ikeTunnel, "7", 7, "staff", 8, "EFGH", 35, 1),
			ike("9"), "E.9.9.171.1.2.1.1.0=0", site + " vpn-tunnel critical",
		},
		"a SonicWall tunnel": {
			sonicTunnel, sonic("5", "Zürich") + "; " + sonic("6", "Zürich") + "; " + sonic("7", "WAN GroupVPN"),
			sonic("9", "Zürich"), "E.8741.1.3.1.3.0=5", "Zürich vpn-tunnel critical",
		},
		"a Juniper tunnel": {
			srx, srx + ".9.1.4." + site + ".5=1; " + srx + ".9.1.4.192.0.2.9.6=2",
			srx + ".9.1.4." + site + ".8=1", "E.2636.3.52.1.2.1.0=0", site + " vpn-tunnel critical",
		},
		"a FortiGate's primary": {
			fortiHA, fortiPair, columnsOf(fortiHA, "1", 2, "FG-B", 12, 1) + "; " + columnsOf(fortiHA, "2", 2, "FG-A", 12, 1),
			columnsOf(fortiHA, "1", 2, "FG-B", 12, 1), "FG-A redundancy critical",
		},
		"an access point": {
			ciscoAP, columnsOf(ciscoAP, "2.0.0.0.0.1", 3, "hall", 6, 1), columnsOf(ciscoAP, "2.0.0.0.0.2", 3, "hall", 6, 1),
			columnsOf(ciscoAP, "2.0.0.0.0.3", 3, "yard", 6, 1), "hall access-point warning",
		},
		"an OSPFv3 neighbour": {
			"M.191.1.9", columnsOf("M.191.1.9.1", "1.0.7", 5, "ABCD", 8, 8), columnsOf("M.191.1.9.1", "2.0.7", 5, "ABCD", 8, 8),
			"M.191.1.1.1.0=1", site + " ospf-neighbour critical",
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWatched(t, library, c.before)
			replace := func(objects, want string) {
				t.Helper()
				w.drop(oid(strings.NewReplacer("E", ".1.3.6.1.4.1", "M", ".1.3.6.1.2.1").Replace(c.table)))
				w.after(t, objects, want)
			}
			w.after(t, "", "")
			if tunnels := w.record.At("vpn_tunnels"); tunnels != nil && len(tunnels.Children()) != 1 {
				t.Errorf("got the tunnels %q, expected one for the site and none for users", tunnels.Children())
			}
			replace(c.renumbered, "")
			replace(c.without, c.want)
			w.after(t, "", c.want)
			w.reopen(t)
			w.after(t, "", c.want)
			w.after(t, c.renumbered, "")
		})
	}
}

func TestInventoryOfAppliances(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	library := shippedProfiles(t)
	for objects, want := range map[string]string{
		"E.25461.2.1.2.2.1.0=PA-460; E.25461.2.1.2.1.3.0=A12; E.25461.2.1.2.1.1.0=11.1.2": "PA-460|A12|11.1.2",
		"M.1.1.0=SonicWALL TZ 400 (SonicOS Enhanced 6.5.4.4-44n); E.8741.1.3.1.3.0=5":     "TZ 400||6.5.4.4-44n",
		"M.1.1.0=pfSense fw1.example.org 2.7.2-RELEASE FreeBSD 14.0-CURRENT amd64":        "pfSense||2.7.2-RELEASE",
		"M.1.1.0=pfSense 2.4.4-RELEASE pfSense FreeBSD 11.2-RELEASE amd64":                "pfSense||2.4.4-RELEASE",
		"M.1.1.0=FreeBSD fw 13.2-RELEASE FreeBSD 13.2-RELEASE stable/23.7-n254871 SMP":    "OPNsense||23.7-n254871",
		"M.1.1.0=ArubaOS (MODEL: 505), Version 8.10.0.6 LSR; E.14823.2.3.3.1.1.2.0=site":  "505||8.10.0.6",
		columnsOf("E.2604.5.1.1", "0", 2, "XGS126", 3, "20.0.1 MR-1", 4, "X12"):           "XGS126|X12|20.0.1 MR-1",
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

// TestMemoryOfFreeBSD: the row that bsnmpd calls RAM is nearly full on any system.
func TestMemoryOfFreeBSD(t *testing.T) {
	w := newWatched(t, shippedProfiles(t), storageRow(1, 2, "Real Memory Metrics", 100, 98)+"M.25.1.6.0=9")
	w.after(t, "", "")
}
