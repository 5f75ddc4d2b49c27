// Package mqtt holds the end-to-end tests of the MQTT broker, with real clients against whole nodes.
// It does not own any code of the product.
package mqtt
