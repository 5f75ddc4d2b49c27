package affinity

import "golang.org/x/sys/unix"

// avoidFirstCPU removes the first CPU from the calling thread's affinity. It returns a function
// that restores the affinity, or nil if nothing changed.
func avoidFirstCPU() (restore func() bool) {
	var all unix.CPUSet
	if unix.SchedGetaffinity(0, &all) != nil || all.Count() < 2 {
		return nil
	}
	first, others := 0, all
	for !all.IsSet(first) {
		first++
	}
	others.Clear(first)
	if unix.SchedSetaffinity(0, &others) != nil {
		return nil
	}
	return func() bool { return unix.SchedSetaffinity(0, &all) == nil }
}
