package affinity

import "runtime"

var cpus = min(runtime.GOMAXPROCS(0), runtime.NumCPU())

// CPUs returns the number of CPUs that the process had at startup. Use it instead of GOMAXPROCS to
// size worker pools: a node raises GOMAXPROCS, so that urgent work finds a free thread.
func CPUs() int { return cpus }
