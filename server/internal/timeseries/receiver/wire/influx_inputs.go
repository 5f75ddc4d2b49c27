package wire

import (
	"slices"
	"strings"

	"banyan/internal/lineprotocol"
)

// telegrafInputs are measurements of Telegraf's inputs whose texts describe or repeat the numbers beside
// them, such as a container's ID or a result in words. Each also stands for the names that continue it
// with an underscore. Inputs for logs are not among them: their texts are the data.
var telegrafInputs = strings.Fields(`bcache bond consul_health_checks docker_container dovecot ecs_container haproxy
	http_response internet_speed kubernetes libvirt mongodb monit mysql net_response nginx_plus nginx_upstream_check
	phpfpm postgresql procstat proxmox rabbitmq redis smartctl system uwsgi wireguard zookeeper`)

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
	return isTelegrafInput(line.Measurement)
}
