// Package devicehub keeps the running devices equal to their contexts, publishes their values, and
// discovers new ones. It does not speak any protocol; the drivers in devices do.
package devicehub
