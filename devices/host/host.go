// Package host is the driver of the machine on which the node runs: its load, memory, disks and
// network interfaces.
//
// It decides what is read and under which names. It reads through gopsutil, starts no program, and
// needs no privileges.
package host

import (
	"context"
	"errors"
	"math"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/shirou/gopsutil/v4/cpu"
	"github.com/shirou/gopsutil/v4/host"
	"github.com/shirou/gopsutil/v4/load"
	"github.com/shirou/gopsutil/v4/mem"
	"github.com/shirou/gopsutil/v4/process"

	"banyan/devices"
	"banyan/model"
)

// Kind is the driver's kind.
const Kind = "host"

// minCPUSpan is the shortest period over which cpu_percent is measured, because the kernel counts in
// hundredths of a second.
const minCPUSpan = 200 * time.Millisecond

// Driver is the driver.
type Driver struct{}

var _ devices.Driver = Driver{}

// Schema declares the device; disks and interfaces are in children.
func (Driver) Schema() *model.Schema { return schema }

// Open makes the device. Nothing is read before the first poll.
func (Driver) Open(settings devices.Settings) (devices.Device, error) {
	d := &device{FixedChecks: checks}
	if settings["disks"].Bool() {
		d.folders = append(d.folders, &componentFolder{Rows: devices.Rows{Segment: "disks", Label: "Disks"}, schema: diskSchema, read: new(rates).readDisks})
	}
	if settings["interfaces"].Bool() {
		d.folders = append(d.folders, &componentFolder{Rows: devices.Rows{Segment: "interfaces", Label: "Network interfaces"}, schema: interfaceSchema, read: new(rates).readInterfaces})
	}
	programs, err := devices.WatchedNames(settings, devices.SettingWatchProcesses)
	if err != nil {
		return nil, err
	}
	if len(programs) > 0 {
		read := func(ctx context.Context) ([]component, error) { return countProcesses(ctx, programs) }
		d.folders = append(d.folders, &componentFolder{Rows: *devices.ProcessRows(), schema: processSchema, read: read})
	}
	if socket := systemBus(); socket != "" && settings["systemd"].Bool() {
		d.folders = append(d.folders, unitsOf(socket))
		d.systemd = true
	}
	return d, nil
}

type device struct {
	devices.FixedChecks
	folders []*componentFolder
	systemd bool // one of them publishes failed_units

	mu       sync.Mutex // guards what is below
	previous cpuTime
	info     *host.InfoStat // host facts that do not change while the system runs
}

// Poll reads everything once. What cannot be read on this machine is published as bad, without a
// value. The poll fails only if ctx ends.
func (d *device) Poll(ctx context.Context, publish devices.Publisher) error {
	b := make(batch, 0, len(schema.Variables))
	percent, err := d.cpuPercent(ctx)
	if err != nil && ctx.Err() != nil {
		return ctx.Err()
	}
	b.add(variableCPUPercent, model.Float64(percent), err)
	b.readLoad(ctx)
	b.readMemory(ctx)
	b.readSystem(ctx, d)
	if !d.systemd {
		b.addUnsupported(variableFailedUnits)
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	publish.Publish(b)
	return d.pollComponents(ctx, publish)
}

// Repeatable is true: a poll only reads.
func (*device) Repeatable() bool { return true }

func (d *device) pollComponents(ctx context.Context, publish devices.Publisher) error {
	segments := make([]string, 0, len(d.folders))
	for _, f := range d.folders {
		if err := f.poll(ctx, publish); err != nil {
			return err
		}
		segments = append(segments, f.Segment)
	}
	publish.Keep(segments)
	return nil
}

// Call refuses: there are no functions but the common ones.
func (d *device) Call(context.Context, int, []model.Argument, devices.Publisher) ([]model.Argument, error) {
	return nil, model.Errorf(model.KindUnsupported, "a host has no such function")
}

// Write refuses: nothing is writable.
func (d *device) Write(context.Context, int, model.Value, devices.Publisher) error {
	return model.Errorf(model.KindUnsupported, "a host has no writable variable")
}

// Close does nothing: the device holds no resources.
func (d *device) Close() error { return nil }

// batch collects readings, each with the time at which it was added, right after it was read.
type batch []devices.Update

// add adds a reading, or a bad one without a value if err is set.
func (b *batch) add(variable int, v model.Value, err error) {
	u := devices.Update{Variable: variable, Value: v, Source: model.TimeOf(time.Now())}
	if err != nil {
		u.Value = model.Value{}
		u.Quality = model.Quality{Level: model.Bad, Reason: model.ReasonFailed}
	}
	if errors.Is(err, errFirstReading) {
		u.Quality = model.QualityNotRead
	}
	*b = append(*b, u)
}

// count converts a counter to an int64, whose range none of them exceeds.
func count(n uint64) model.Value { return model.Int64(int64(min(n, math.MaxInt64))) }

func (b *batch) readLoad(ctx context.Context) {
	average, err := load.AvgWithContext(ctx)
	if err != nil {
		average = &load.AvgStat{}
	}
	b.add(variableLoad1, model.Float64(average.Load1), err)
	b.add(variableLoad5, model.Float64(average.Load5), err)
	b.add(variableLoad15, model.Float64(average.Load15), err)
	cores, err := cpu.CountsWithContext(ctx, true)
	b.add(variableCores, model.Int64(int64(cores)), err)
}

func (b *batch) readMemory(ctx context.Context) {
	memory, err := mem.VirtualMemoryWithContext(ctx)
	if err != nil {
		memory = &mem.VirtualMemoryStat{}
	}
	b.add(variableMemoryUsedPercent, model.Float64(memory.UsedPercent), err)
	b.add(variableMemoryTotal, count(memory.Total), err)
	b.add(variableMemoryAvailable, count(memory.Available), err)
	swap, err := mem.SwapMemoryWithContext(ctx)
	if err != nil {
		swap = &mem.SwapMemoryStat{}
	}
	b.add(variableSwapUsedPercent, model.Float64(swap.UsedPercent), err)
	b.add(variableSwapTotal, count(swap.Total), err)

	vmstat, _ := os.ReadFile("/proc/vmstat") // only Linux has it
	_, rest, _ := strings.Cut(string(vmstat), "\noom_kill ")
	b.addNumber(variableOOMKills, rest, 1)

	files, _ := os.ReadFile("/proc/sys/fs/file-nr") // in use, always 0, and the limit
	inUse, limit, _ := strings.Cut(string(files), "\t0\t")
	b.addNumber(variableOpenFiles, inUse, 1)
	b.addNumber(variableMaxOpenFiles, limit, 1)
}

// addNumber adds the number on the first line of a text, times a factor. If there is none, or it is
// negative, the system does not support the variable.
func (b *batch) addNumber(variable int, text string, factor int64) {
	line, _, _ := strings.Cut(text, "\n")
	n, err := strconv.ParseInt(line, 10, 64)
	if err != nil || n < 0 {
		b.addUnsupported(variable)
		return
	}
	b.add(variable, model.Int64(n*factor), nil)
}

func (b *batch) readSystem(ctx context.Context, d *device) {
	uptime, err := host.UptimeWithContext(ctx)
	b.add(variableUptime, model.Duration(time.Duration(min(uptime, math.MaxInt32))*time.Second), err)
	boot, err := host.BootTimeWithContext(ctx)
	b.add(variableBootTime, model.Instant(model.TimeOf(time.Unix(int64(min(boot, math.MaxInt32)), 0))), err)
	processes, err := process.PidsWithContext(ctx)
	b.add(variableProcesses, model.Int64(int64(len(processes))), err)
	name, err := os.Hostname()
	b.add(variableHostname, model.String(name), err)
	info, err := d.system(ctx)
	b.add(variableOS, model.String(info.OS), err)
	b.add(variablePlatform, model.String(info.Platform+" "+info.PlatformVersion), err)
	b.add(variableKernel, model.String(info.KernelVersion), err)
	b.add(variableArchitecture, model.String(info.KernelArch), err)
	b.add(variableSoftwareVersion, model.String(strings.TrimSpace(info.Platform+" "+info.PlatformVersion)), err)
	b.addFirmware(variableModel, "class/dmi/id/product_name", "firmware/devicetree/base/model")
	b.addFirmware(variableSerialNumber, "class/dmi/id/product_serial", "firmware/devicetree/base/serial-number")
}

// system returns the facts that do not change while the system runs. It reads them only once, since
// that takes some twenty files.
func (d *device) system(ctx context.Context) (*host.InfoStat, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.info != nil {
		return d.info, nil
	}
	info, err := host.InfoWithContext(ctx)
	if err != nil || info == nil {
		return &host.InfoStat{}, err
	}
	d.info = info
	return info, nil
}

// cpuTime is the CPU time of all cores since the system started, in seconds.
type cpuTime struct {
	at          time.Time
	busy, total float64
}

func readCPU(ctx context.Context) (cpuTime, error) {
	all, err := cpu.TimesWithContext(ctx, false)
	if err != nil {
		return cpuTime{}, err
	}
	if len(all) == 0 {
		return cpuTime{}, model.Errorf(model.KindUnsupported, "the operating system reports no CPU times")
	}
	t := all[0]
	// User time already includes guest time, and nice includes guest nice. I/O wait counts as idle,
	// as in top.
	busy := t.User + t.System + t.Nice + t.Irq + t.Softirq + t.Steal
	return cpuTime{at: time.Now(), busy: busy, total: busy + t.Idle + t.Iowait}, nil
}

// cpuPercent returns the CPU utilization since the previous poll. The first poll, and one that
// follows too closely, waits for minCPUSpan.
func (d *device) cpuPercent(ctx context.Context) (float64, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.previous.at.IsZero() {
		first, err := readCPU(ctx)
		if err != nil {
			return 0, err
		}
		d.previous = first
	}
	if wait := minCPUSpan - time.Since(d.previous.at); wait > 0 {
		timer := time.NewTimer(wait)
		defer timer.Stop()
		select {
		case <-timer.C:
		case <-ctx.Done():
			return 0, ctx.Err()
		}
	}
	now, err := readCPU(ctx)
	if err != nil {
		return 0, err
	}
	percent := share(d.previous, now)
	d.previous = now
	return percent, nil
}

// share returns the busy percentage between two readings. It is clamped to 0 to 100, because the
// idle and I/O wait counters can decrease.
func share(from, to cpuTime) float64 {
	total, busy := to.total-from.total, to.busy-from.busy
	if !(total > 0) {
		return 0
	}
	return min(100, max(0, 100*busy/total))
}
