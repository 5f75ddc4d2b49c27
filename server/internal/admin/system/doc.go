// Package system owns the context /system, the node's root CA rotation, health checks and /metrics.
// It does not own the metrics and checks that other modules register.
package system
