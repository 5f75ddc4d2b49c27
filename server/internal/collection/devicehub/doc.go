// Package devicehub keeps the running devices in sync with their contexts, publishes their values,
// marks those that stop arriving, and discovers new devices. It does not speak any protocol; the
// drivers in devices do.
package devicehub
