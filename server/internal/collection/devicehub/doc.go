// Package devicehub keeps the running devices in sync with their contexts, publishes their values,
// and discovers new ones. It does not speak any protocol; the drivers in devices do.
package devicehub
