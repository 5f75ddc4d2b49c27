package server

import (
	"os"
	"runtime"
)

// floodGoroutines is how many goroutines a flood of events keeps busy: one receives, one parses and
// one writes.
const floodGoroutines = 3

// KeepAnswering raises GOMAXPROCS above the number of CPUs, so that a flood of events does not delay
// other requests. When all its threads are busy, Go polls the network only every 10 ms. With a spare
// thread, the kernel schedules the woken thread sooner than that.
//
// A program calls it once. It does nothing if GOMAXPROCS is set in the environment.
func KeepAnswering() {
	if os.Getenv("GOMAXPROCS") == "" {
		runtime.GOMAXPROCS(runtime.GOMAXPROCS(0) + floodGoroutines)
	}
}
