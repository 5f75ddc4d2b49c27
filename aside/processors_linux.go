package aside

import "golang.org/x/sys/unix"

// leaveFirst takes the calling thread off the first of its processors, and returns what undoes that; nil where nothing was done.
func leaveFirst() (back func() bool) {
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
