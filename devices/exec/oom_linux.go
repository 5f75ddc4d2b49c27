package exec

import (
	"os"
	"strconv"
	"syscall"
	"time"
)

// earlyChildrenAfter is the delay after which a running program is searched for children that it
// started before its OOM score was raised. Later children inherit the score.
const earlyChildrenAfter = 50 * time.Millisecond

// preferForOOMKill has the kernel kill a program and its children first when memory runs out. It
// would otherwise choose the largest process, which is usually the node. Call stop after the run.
func preferForOOMKill(program int) (stop func()) {
	raiseOOMScore(program)
	timer := time.AfterFunc(earlyChildrenAfter, func() {
		entries, _ := os.ReadDir("/proc") // without it, no score can be set either
		for _, e := range entries {
			pid, err := strconv.Atoi(e.Name())
			if err != nil {
				continue
			}
			if group, err := syscall.Getpgid(pid); err == nil && group == program {
				raiseOOMScore(pid)
			}
		}
	})
	return func() { timer.Stop() }
}

// raiseOOMScore does nothing for a process that has ended, or is setuid.
func raiseOOMScore(pid int) {
	_ = os.WriteFile("/proc/"+strconv.Itoa(pid)+"/oom_score_adj", []byte("1000"), 0)
}
