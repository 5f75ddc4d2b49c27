package wire

import (
	"slices"
	"strings"

	"banyan/internal/text/lineprotocol"
)

// telegrafInputs lists the measurements of Telegraf inputs whose text fields only describe or repeat
// the numeric ones, such as a container's ID or a result in words. Each entry also matches names that
// continue it with an underscore. Inputs for logs are not listed: their texts are the data.
var telegrafInputs = strings.Fields(`amd_rocm_smi apcupsd bcache bond ceph clickhouse consul_health_checks couchbase dns_query
	docker_container dovecot dpdk ecs_container elasticsearch fritzbox haproxy http_response interface internet_speed
	ipmi_sensor jenkins kibana kubernetes libvirt logstash mdstat mongodb monit mysql net_response nginx_plus
	nginx_upstream_check nvidia_smi openstack pgbouncer phpfpm postgresql procstat proxmox puppetagent
	rabbitmq radius ravendb redfish redis sip slurm smart_device smartctl sqlserver supervisor system tacacs
	upsd uwsgi vsphere weather whois win_services wireguard x509_cert zfs zookeeper`)

func isTelegrafInput(measurement string) bool {
	return slices.ContainsFunc(telegrafInputs, func(input string) bool {
		rest, found := strings.CutPrefix(measurement, input)
		return found && (rest == "" || rest[0] == '_')
	})
}

// isDescription reports whether a text field is one that a common client sends with every reading.
func isDescription(line *lineprotocol.Line, field string) bool {
	if line.Tags["entity_id"] != "" && line.Tags["domain"] != "" { // Home Assistant
		_, hasNumber := line.Fields["value"]
		return strings.HasSuffix(field, "_str") || field == "state" && hasNumber
	}
	isSNMPTable := line.Tags["agent_host"] != "" // its name is the user's choice
	return isSNMPTable || isTelegrafInput(line.Measurement)
}
