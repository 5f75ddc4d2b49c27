package server

import (
	"context"
	"time"

	"banyan/internal/sys/memlimit"
	"banyan/server/internal/admin/system"
	"banyan/tree"
)

// followMemoryLimit updates the process's memory budget until ctx ends. It also does so after each
// garbage collection, because new devices can fill a small node within seconds.
func followMemoryLimit(ctx context.Context) {
	ticker := time.NewTicker(time.Second)
	defer ticker.Stop()
	collected := make(chan struct{}, 1)
	watchCollector(ctx, collected)

	for {
		select {
		case <-ticker.C:
		case <-collected:
		case <-ctx.Done():
			return
		}
		memlimit.Update()
	}
}

// ringSamples keeps the tree's ring within an eighth of a small memory limit. It returns 0, the
// default, for a large one.
func ringSamples(memory int64) int {
	if memory >= 1<<30 {
		return 0
	}
	return int(memory / 8 / tree.SampleCost)
}

func (n *Node) watchMemory(context.Context) error {
	dir := n.cfg.Data
	if n.term != nil {
		dir = ""
	}
	n.memory = system.WatchMemory(dir, n.log.Named("memory"))
	return nil
}
