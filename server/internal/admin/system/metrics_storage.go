package system

import (
	"runtime/debug"

	"banyan/server/internal/core/config"
	"banyan/server/internal/core/controller"
	"banyan/store"

	"github.com/prometheus/client_golang/prometheus"
)

// storageMetrics collects the size of the node's files, and the resource limits that the standard
// process collector lacks.
type storageMetrics struct{ node *System }

var _ prometheus.Collector = (*storageMetrics)(nil)

var (
	metricStore         = controller.Describe("store_bytes", "Disk space used by the node's files: settings, their write-ahead log, last values and mirrors.", "file")
	metricDiskFree      = controller.Describe("disk_free_bytes", "Free space on the node's disk.")
	metricDiskSize      = controller.Describe("disk_size_bytes", "Total size of the node's disk.")
	metricDiskInodes    = controller.Describe("disk_free_inodes", "Number of free inodes on the node's disk.")
	metricDiskFull      = controller.Describe("disk_full", "1 if the disk is full and nothing can be stored, otherwise 0.")
	metricWritten       = controller.Describe("disk_written_bytes_total", "Bytes that the process has written to disk. Absent if the kernel does not count them.")
	metricDailyWrites   = controller.Describe("disk_written_daily_bytes", "Bytes written to disk a day, estimated hourly from up to 24 hours. Absent in the first 80 minutes.")
	metricConnections   = controller.Describe("api_connections", "Number of open API connections.")
	metricLimits        = controller.Describe("limit", "Maximum number of contexts, devices or API connections.", "of")
	metricFileMemory    = controller.Describe("store_memory_bytes", "Memory used by SQLite, mostly for its page cache. It is outside the Go heap, and does not count towards memory_limit_bytes.")
	metricMemoryLimit   = controller.Describe("memory_limit_bytes", "Soft memory limit of the Go runtime: limits.memory, or what memory_allowed_bytes leaves for Go if that is less.")
	metricMemoryAllowed = controller.Describe("memory_allowed_bytes", "Memory that the process may use: the lowest of limits.process_memory, its cgroup's limit and physical RAM, less what other processes use of that.")
	metricMemoryNeeded  = controller.Describe("memory_needed_bytes", "Memory that the process cannot do without, including SQLite and the program's code, and excluding garbage.")
)

// Describe is as in prometheus.Collector.
func (m *storageMetrics) Describe(to chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{metricStore, metricDiskFree, metricDiskSize, metricDiskInodes, metricDiskFull, metricWritten, metricDailyWrites,
		metricFileMemory, metricMemoryLimit, metricMemoryAllowed, metricMemoryNeeded, metricConnections, metricLimits} {
		to <- d
	}
}

// Collect is as in prometheus.Collector.
func (m *storageMetrics) Collect(to chan<- prometheus.Metric) {
	gauge := func(d *prometheus.Desc, v float64, labels ...string) {
		to <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, v, labels...)
	}
	s := m.node.storage()
	for file, size := range map[string]int64{"settings": s.database, "settings_log": s.log, "values": s.values, "mirrors": s.mirrors} {
		gauge(metricStore, float64(size), file)
	}
	gauge(metricDiskFree, float64(s.free))
	gauge(metricDiskSize, float64(s.size))
	if s.inodes >= 0 {
		gauge(metricDiskInodes, float64(s.inodes))
	}
	full := 0.0
	if s.fullSince != 0 {
		full = 1
	}
	gauge(metricDiskFull, full)

	written, perDay := m.node.diskWrites()
	if !written.IsNone() {
		to <- prometheus.MustNewConstMetric(metricWritten, prometheus.CounterValue, float64(written.Int64()))
	}
	if !perDay.IsNone() {
		gauge(metricDailyWrites, float64(perDay.Int64()))
	}

	gauge(metricFileMemory, float64(store.Taken()))
	gauge(metricConnections, float64(m.node.Doors[config.DoorAPI].Stats().Inside))
	limits := &m.node.Options.Ceilings
	for resource, limit := range map[string]int{"contexts": limits.Contexts, "devices": limits.Devices, "connections": limits.Connections} {
		gauge(metricLimits, float64(limit), resource)
	}
	if limit := debug.SetMemoryLimit(-1); limit < 1<<62 {
		gauge(metricMemoryLimit, float64(limit))
	}
	if memory, _, _ := m.node.Memory.report(); memory.Limit != 0 {
		gauge(metricMemoryAllowed, float64(memory.Allowed))
		gauge(metricMemoryNeeded, float64(memory.Needed))
	}
}
