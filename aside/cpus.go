package aside

import "runtime"

var cpus = min(runtime.GOMAXPROCS(0), runtime.NumCPU())

// CPUs returns how many the process had at its start. Size a pool of workers by it, not by
// GOMAXPROCS: a node raises that, so that urgent work finds a free thread.
func CPUs() int { return cpus }
