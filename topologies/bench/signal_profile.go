package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"runtime/pprof"
	"strings"
	"syscall"
	"time"
)

// profileOnSignal writes a heap profile, a goroutine dump and a breakdown of resident memory on a signal; at
// exit, much of that would be gone. Another signal restarts the CPU profile for the idle phase.
func profileOnSignal(ctx context.Context, dir, name string) {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGUSR1, syscall.SIGUSR2)
	defer signal.Stop(signals)
	for {
		var received os.Signal
		select {
		case received = <-signals:
		case <-ctx.Done():
			return
		}
		base := filepath.Join(dir, name+".idle")
		pprof.StopCPUProfile()
		if received == syscall.SIGUSR2 {
			if file, err := os.Create(base + ".pprof"); err == nil {
				_ = pprof.StartCPUProfile(file) // the program ends with it
			}
			continue
		}
		_ = writeTo(base+".memory", func(to io.Writer) error { return writeMemoryClasses(to) })
		_ = writeTo(base+".goroutines", func(to io.Writer) error { return pprof.Lookup("goroutine").WriteTo(to, 1) })
		runtime.GC() // the profile is as of the newest collection
		_ = writeTo(base+".heap", func(to io.Writer) error { return pprof.WriteHeapProfile(to) })
	}
}

func writeTo(name string, write func(io.Writer) error) error {
	file, err := os.Create(name)
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }()
	return write(file)
}

// writeMemoryClasses writes the runtime's memory classes and the kernel's resident size. The difference is
// the mapped binary and SQLite.
func writeMemoryClasses(to io.Writer) error {
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	mib := func(bytes uint64) float64 { return float64(bytes) / (1 << 20) }
	_, err := fmt.Fprintf(to, "goroutines %d\nheap in use %.1f MiB, of it in objects %.1f, idle and not released %.1f, next collection at %.1f\nstacks %.1f MiB\nthe runtime's own %.1f MiB\n",
		runtime.NumGoroutine(), mib(m.HeapInuse), mib(m.HeapAlloc), mib(m.HeapIdle-m.HeapReleased), mib(m.NextGC), mib(m.StackInuse),
		mib(m.MSpanSys+m.MCacheSys+m.GCSys+m.OtherSys+m.BuckHashSys))
	if err != nil {
		return err
	}
	status, err := os.ReadFile("/proc/self/status")
	if err != nil {
		return err
	}
	for line := range strings.Lines(string(status)) {
		if strings.HasPrefix(line, "Rss") || strings.HasPrefix(line, "VmRSS") || strings.HasPrefix(line, "Threads") {
			if _, err := io.WriteString(to, line); err != nil {
				return err
			}
		}
	}
	return nil
}

// signalIdle signals a process that the idle phase begins.
func (p *process) signalIdle() { _ = p.cmd.Process.Signal(syscall.SIGUSR2) }

// signalMemoryProfile signals a process to write its memory profiles, and gives it time to.
func (p *process) signalMemoryProfile() {
	_ = p.cmd.Process.Signal(syscall.SIGUSR1)
	time.Sleep(2 * time.Second)
}
