// Package mqtt is the driver for devices behind an MQTT broker: sensors that publish text or JSON, and
// Sparkplug B edge nodes. A value is published when its message arrives; a poll only checks that the
// broker is reachable. The package does not implement a broker.
//
// The files fall into these groups:
//   - The connection: broker.go, transport.go, session3.go and session5.go.
//   - The views, which turn messages into values: profiled.go, topics.go and sparkplug.go.
//   - Sparkplug payloads: payload.go, complex.go and value.go.
//   - Gateway (gateway*.go), which discovers devices from their topics. It serves the node's own
//     broker, and the setting "discover".
//   - Built-in knowledge of Tasmota, Shelly and Zigbee2MQTT (firmware*.go), and the rights that
//     commands to them need (request*.go).
//
// In comments, "gateway" in lower case usually means a program such as Zigbee2MQTT that speaks for
// several devices.
package mqtt
