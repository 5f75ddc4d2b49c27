package profiles

import (
	"maps"
	"slices"
	"strings"
	"time"
)

// Delays of the standard checks.
const (
	// delayShort is for a state that the device itself declares. It is longer than the default poll
	// interval, because at exactly that interval a single sample would count by chance.
	delayShort     = 12 * time.Second
	delayMinute    = time.Minute
	delayBoot      = 3 * time.Minute // for links and sessions to come up
	delayLong      = 5 * time.Minute
	delaySustained = 15 * time.Minute
)

// CheckCertificateChain names the check of the certificates besides a server's own.
const CheckCertificateChain = "certificate-chain"

// At returns a level that is reached at a threshold.
func At(threshold float64) Level { return Level{Threshold: &threshold} }

// standardChecks are the defaults of the checks that have the same name on all devices. In a
// message, {part} stands for the row's label or, on the device itself, the variable's name in words.
var standardChecks = []DeviceCheck{
	{
		Name: "fan", Delay: delayShort, Message: "{device}: fan fault: {part} reports {value}",
		Description: "A fan has failed or runs outside its speed range. Replace it before the device overheats.",
	},
	{
		Name: "power-supply", Delay: delayShort, Message: "{device}: power supply fault: {part} reports {value}",
		Description: "An installed power supply has failed or has no input. Check its cable and feed, then replace it.",
	},
	{
		Name: "temperature", Unit: "°C", Warning: At(75), Critical: At(90), Hysteresis: 3, Delay: delayMinute, Message: "{device}: {part} is at {measure} °C",
		Description: "A temperature is above its limit. Check the room's cooling, the airflow and the fans.",
	},
	{
		Name: "sensor", Delay: delayMinute, Message: "{device}: sensor fault: {part} reports {value}",
		Description: "A voltage, current, load or optical level is outside the device's own limits, or a sensor has failed.",
	},
	{
		Name: "hardware", Delay: delayMinute, Message: "{device}: {part} reports {value}",
		Description: "The device declares a module, controller or other part faulty. Its own log has the details.",
	},
	{
		Name: "overall-status", Delay: delayMinute, Message: "{device} reports a fault: {part} is {value}",
		Description: "The device's own summary of its health is not good, and no other check explains it. Its own log has the details.",
	},
	{
		Name: "redundancy", Delay: delayMinute, AfterBoot: delayBoot, Message: "{device}: redundancy is lost: {part} reports {value}",
		Description: "A stack member, a ring, a standby unit or a redundant part has failed. The next fault may be an outage.",
	},
	{
		Name: "optical-level", Unit: "dBm", Delay: delayLong, Message: "{device}: the optical level of {part} is out of range ({measure} dBm)",
		Description: "A transceiver's light is outside its own limits. Clean the connectors, and check the fibre and the module.",
	},
	{
		Name: "humidity", Unit: "%", Warning: At(70), Critical: At(85), Hysteresis: 3, Delay: delayLong, Message: "{device}: the humidity at {part} is {measure} %",
		Description: "The air in the room is too damp. Check the air conditioning, and look for leaks.",
	},
	{
		Name: "ups-on-battery", Unit: "min", Below: true, Critical: At(10), Delay: 5 * time.Second, Message: "{device} runs on battery",
		Description: "The UPS has lost mains power. It is critical when the battery is low or few minutes are left.",
	},
	{
		Name: "battery", Delay: delayLong, Message: "{device}: battery fault: {part} reports {value}",
		Description: "A battery has failed, has to be replaced, or is low although there is mains power.",
	},
	{
		Name: "ups-output", Delay: delayShort, Message: "{device}: the load is not protected, the output is {value}",
		Description: "The UPS is on bypass, its output is off, or its card has lost contact with it.",
	},
	{
		Name: "ups-load", Unit: "%", Warning: At(90), Critical: At(100), Hysteresis: 5, Delay: delayMinute, Message: "{device}: {part} is at {value} % of the rating",
		Description: "The load is near the rating of the UPS. Move some of it elsewhere.",
	},
	{
		Name: "raid", Delay: delayShort, Message: "{device}: RAID fault: {part} reports {value}",
		Description: "An array is degraded, rebuilding or has failed. Find the failed disk and check the backup.",
	},
	{
		Name: "disk", Delay: delayShort, Message: "{device}: disk fault: {part} reports {value}",
		Description: "A disk has failed or is expected to. Replace it.",
	},
	{
		Name: "filesystem", Unit: "%", Warning: At(90), Critical: At(95), Hysteresis: 2, Delay: delayLong, Message: "{device}: the file system {part} is {measure} % full",
		Description: "A writable file system is nearly full. Delete files, or enlarge it. If it lacks inodes, look for many small files.",
	},
	{
		Name: "cpu", Unit: "%", Warning: At(90), Hysteresis: 10, Delay: delaySustained, Message: "{device}: the CPU is {measure} % busy",
		Description: "CPU utilization has stayed high. Find the process or the traffic that causes it.",
	},
	{
		Name: "memory", Unit: "%", Warning: At(95), Hysteresis: 3, Delay: delaySustained, Message: "{device}: {measure} % of the memory is in use",
		Description: "Memory use, without caches, has stayed high. Look for a leak, or add memory.",
	},
	{
		Name: "out-of-memory", Warning: Level{When: "value > previous"}, ClearAfter: time.Hour, Message: "{device}: the kernel has killed a process for lack of memory",
		Description: "The host or a container ran out of memory. The kernel's log names the process. The alert clears an hour after the last kill.",
	},
	{
		Name: "load-per-core", Warning: At(5), Hysteresis: 1, Delay: delaySustained, Message: "{device}: the load average is {measure} for each core",
		Description: "Processes keep waiting although the CPU is not busy. Look for a slow disk or a network file system that hangs.",
	},
	{
		Name: "file-descriptors", Unit: "%", Warning: At(80), Hysteresis: 5, Delay: delayLong, Message: "{device}: {measure} % of the kernel's file descriptors are in use",
		Description: "Soon no process can open a file or a connection. Find the one that leaks them, or raise fs.file-max.",
	},
	{
		Name: "disk-queue", Warning: At(10), Hysteresis: 5, Delay: 30 * time.Minute, Message: "{device}: the disk {part} has {measure} requests in its queue",
		Description: "A disk has not kept up with its requests. Find the process that causes them, or check the disk.",
	},
	{
		Name: "host-clock", Unit: "s", Warning: At(60), Hysteresis: 30, Delay: delaySustained, Message: "{device}: the clock is off by {measure} s",
		Description: "The clocks of the host and the node differ. Check the time synchronization of both.",
	},
	{
		Name: "reboot", Unit: "min", Below: true, Age: true, Warning: At(15), Message: "{device} has restarted",
		Description: "The device has restarted. The alert clears when its uptime passes the threshold.",
	},
	{
		Name: "port-down", Delay: delayShort, AfterBoot: delayBoot, Message: "{device}: port {part} is down",
		Description: "An enabled port that has been up is down. Check the cable and the other end, or accept the new state.",
	},
	{
		Name: "port-flapping", Warning: At(6), Message: "{device}: port {part} has changed state {value} times in 10 minutes",
		Description: "A port keeps going down and up. Check the cable, the transceiver and the other end.",
	},
	{
		Name: "port-utilization", Unit: "%", Warning: At(90), Hysteresis: 10, Delay: delaySustained, Message: "{device}: port {part} is {measure} % utilized",
		Description: "Traffic in one direction has stayed near the port's speed.",
	},
	{
		Name: "port-errors", Unit: "%", Warning: At(0.1), Critical: At(10), Hysteresis: 0.5, Delay: delayLong, Message: "{device}: {measure} % of the packets on port {part} have errors",
		Description: "A port has errors in one direction. Check the cable, the transceiver and the duplex setting.",
	},
	{
		Name: "port-speed", Unit: "Mbit/s", Below: true, Strict: true, Peak: true, Delay: delayLong,
		Message:     "{device}: port {part} runs at {measure} Mbit/s instead of {threshold}",
		Description: "A port is slower than it has been. Check the cable and the other end, or accept the new speed.",
	},
	{
		Name: "port-discards", Unit: "%", Warning: At(1), Hysteresis: 0.5, Delay: delaySustained,
		Message:     "{device}: {measure} % of the packets on port {part} are discarded",
		Description: "A port keeps dropping packets in one direction. Outbound, that is congestion; inbound, often a VLAN that it does not carry.",
	},
	{
		Name: "vpn-tunnel", Delay: delayMinute, AfterBoot: delayBoot, Message: "{device}: the tunnel {part} is {value}",
		Description: "A VPN tunnel that has been up is down. Check the other end, or accept the new state.",
	},
	{
		Name: "link-monitor", Delay: delayMinute, AfterBoot: delayBoot, Message: "{device}: the link monitor {part} reports {value}",
		Description: "A firewall's own probe over an uplink has worked, and now gets no answer. Check that line.",
	},
	{
		Name: "access-point", Delay: delayLong, AfterBoot: delayBoot, Message: "{device}: the access point {part} is {value}",
		Description: "An access point or its radio has been up, and is down. Check its cable and power, or accept the new state.",
	},
	{
		Name: "virtual-server", Delay: delayMinute, Message: "{device}: the virtual server {part} is not available ({value})",
		Description: "An enabled virtual server of a load balancer has been available, and no longer is. Check its pool.",
	},
	{
		Name: "appliance-service", Delay: delayLong, Message: "{device}: {part} is {value}",
		Description: "A service of an appliance, or its connection to its manager, has worked and no longer does.",
	},
	{
		Name: "licence", Delay: delayLong, Message: "{device}: the licence {part} is {value}",
		Description: "A licence that has been valid no longer is. Renew it, or accept the new state.",
	},
	{
		Name: "bgp-peer", Delay: delayMinute, AfterBoot: delayBoot, Message: "{device}: the BGP session with {part} is not established ({value})",
		Description: "A BGP session that is not shut down is not established.",
	},
	{
		Name: "ospf-neighbour", Delay: delayMinute, AfterBoot: delayBoot, Message: "{device}: the OSPF neighbour {part} is not adjacent ({value})",
		Description: "An OSPF neighbour is gone, or its adjacency is not completed. Two-way neighbours are normal.",
	},
	{
		Name: "process", Delay: delayMinute, Message: "{device}: the process {part} is not running as it should ({value} found)",
		Description: "A watched process is not running, or has too few or too many instances.",
	},
	{
		Name: "windows-service", Delay: delayMinute, Message: "{device}: the service {part} is {value}",
		Description: "A watched Windows service is not running.",
	},
	{
		Name: "systemd-unit", Delay: delayMinute, Message: "{device}: the unit {part} is {value}",
		Description: "A systemd unit has failed. systemctl status shows why.",
	},
	{
		Name: "restart-loop", Delay: delayLong, Message: "{device}: the unit {part} keeps restarting, or does not finish starting",
		Description: "A service is started again and again, so it never counts as failed. The journal or the event log shows why it ends.",
	},
	{
		Name: "exporter-collector", Delay: delayLong, Message: "{device}: the exporter's collector {part} fails",
		Description: "An exporter cannot read a part of its host, so the checks on that part do not work. Its log has the error.",
	},
	{
		Name: "packet-loss", Unit: "%", Warning: At(20), Critical: At(60), Delay: delayLong, Message: "{device}: packet loss is {measure} %",
		Description: "Some pings have been lost in every poll. If all are lost, the alert is device-down.",
	},
	{
		Name: "ping-latency", Unit: "s", Warning: At(0.15), Hysteresis: 0.05, Delay: delaySustained, Message: "{device}: a ping takes {value}",
		Description: "The round trip to a host that has been near has stayed long. Look for a congested line or a detour.",
	},
	{
		Name: "certificate", Unit: "d", Below: true, Warning: At(14), Critical: At(3), Delay: delayMinute, Message: "the certificate of {device} expires at {vars.certificate_not_after}",
		Description: "The server's certificate expires soon. Renew it.",
	},
	{
		Name: CheckCertificateChain, Unit: "d", Below: true, Warning: At(14), Critical: At(3), Delay: delayMinute,
		Message:     "{device} depends on the certificate {vars.certificate_first_subject}, which expires at {value}",
		Description: "The certificate of a CA, or of a server that redirects, expires before the server's own. Renew it, or install the new chain.",
	},
	{
		Name: "site-redirect", Unchanging: true, Incidental: true, Transient: "true", Delay: 30 * time.Second, Message: "{device} now redirects to {value}",
		Description: "A website has begun to send its visitors to another host, such as an outage page. Repair it, or accept the new state.",
	},
	{
		Name: "site-slow", Incidental: true, Unit: "s", Warning: At(3), Hysteresis: 1, Delay: delayLong, Message: "{device} takes {value} to answer",
		Description: "A website has been slow in every poll. Its times for DNS, connecting, TLS and the first byte show where.",
	},
	{
		Name: "dead-address", Incidental: true, Measure: `value == "" ? 0.0 : 1.0`, Warning: At(1), Transient: "true", Delay: delayLong,
		Message:     "{device} works, but not at {value}",
		Description: "An address of a website's name takes no connections, so visitors wait or fail. Repair that server, or remove the address from DNS.",
	},
	{
		Name: "printer-supply", Unit: "%", Below: true, Warning: At(10), Critical: At(0), Hysteresis: 2, Delay: delayLong, Message: "{device}: {part} has {measure} % left",
		Description: "Toner, ink or another supply is running out. Order a new one.",
	},
}

// StandardChecks lists the defaults of all standard checks, in the order of the manual.
func StandardChecks() []DeviceCheck { return slices.Clone(standardChecks) }

// Standard returns the defaults of a check on a column of a table, or with an empty table on a
// variable of the device. A name that is not standard has only a message.
func Standard(name, table, variable string) DeviceCheck {
	c := DeviceCheck{Name: name, Message: "{device}: {part} is {value} {unit}"}
	if at := slices.IndexFunc(standardChecks, func(c DeviceCheck) bool { return c.Name == name }); at >= 0 {
		c = standardChecks[at]
	}
	part := "{label}"
	if table == "" {
		part = strings.ReplaceAll(variable, "_", " ")
	}
	c.Table = table
	c.Variable = variable
	c.Message = strings.ReplaceAll(c.Message, "{part}", part)
	return c
}

// All joins expressions so that each must hold. It leaves out empty ones.
func All(expressions ...string) string { return join(" && ", expressions) }

// Any joins expressions so that one must hold. It leaves out empty ones.
func Any(expressions ...string) string { return join(" || ", expressions) }

func join(operator string, expressions []string) string {
	given := slices.DeleteFunc(slices.Clone(expressions), func(text string) bool { return text == "" })
	for i, text := range given {
		bindsLoosely := strings.Contains(text, "||") || strings.Contains(text, "?")
		if len(given) > 1 && bindsLoosely {
			given[i] = "(" + text + ")"
		}
	}
	return strings.Join(given, operator)
}

// Checks lists the checks that the loaded profiles declare, for all kinds of devices.
func (r *Registry) Checks() []DeviceCheck {
	var all []DeviceCheck
	for _, kind := range slices.Sorted(maps.Keys(r.config.Checks)) {
		for _, p := range r.All(kind) {
			all = append(all, p.Checks...)
		}
	}
	return all
}
