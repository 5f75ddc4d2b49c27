// Package mqtt holds the end-to-end tests of the MQTT broker, with real clients against whole nodes.
package mqtt
