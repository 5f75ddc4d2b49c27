//go:build !linux

package affinity

// avoidFirstCPU does nothing: CPU affinity is only supported on Linux.
func avoidFirstCPU() (restore func() bool) { return nil }
