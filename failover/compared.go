package failover

import (
	"context"
	"hash/fnv"
	"io/fs"
	"os"
	"time"

	"banyan/internal/backoff"
)

// comparedEvery is how often a member reads the files of GroupConfig.Compared.
const comparedEvery = 10 * time.Second

// watchCompared keeps the checksum of those files up to date until ctx ends. It is reported only once
// they have been unchanged for DigestEvery, so that an administrator has time to copy them to all members.
func (g *Group) watchCompared(ctx context.Context) {
	var last uint64
	var changed time.Time
	for g.cfg.Compared != "" && backoff.Sleep(ctx, min(comparedEvery, g.cfg.DigestEvery)) {
		if sum := sumOfFiles(os.DirFS(g.dir), g.cfg.Compared); sum != last {
			last, changed = sum, time.Now()
			g.compared.Store(0)
		} else if time.Since(changed) >= g.cfg.DigestEvery {
			g.compared.Store(sum)
		}
	}
}

// sumOfFiles returns a checksum of the names and contents of the readable files that match a pattern.
func sumOfFiles(dir fs.FS, pattern string) uint64 {
	names, _ := fs.Glob(dir, pattern) // it fails only for a malformed pattern
	sum := fnv.New64a()
	for _, name := range names {
		if content, err := fs.ReadFile(dir, name); err == nil {
			sum.Write([]byte("\x00" + name + "\x00"))
			sum.Write(content)
		}
	}
	return sum.Sum64()
}

// hasOtherFiles reports whether two members are known to differ in those files.
func (r *report) hasOtherFiles(other *report) bool {
	return r.Compared != 0 && other.Compared != 0 && r.Compared != other.Compared
}
