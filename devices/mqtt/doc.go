// Package mqtt is the driver of what arrives through an MQTT broker: sensors that publish text or JSON,
// and edge nodes that speak Sparkplug B.
//
// It owns the connection to the broker (broker.go, transport.go, session3.go, session5.go), what becomes
// of messages (profiled.go, topics.go, sparkplug.go), and the decoding of payloads (text.go, payload.go,
// complex.go). It does not own a broker; Gateway applies the same mapping to the clients of the
// node's own (gateway*.go). A value is published when it arrives; a poll says whether the
// broker is there.
package mqtt
