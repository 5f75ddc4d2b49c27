package failover

import (
	"context"
	"errors"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"banyan/internal/backoff"
	"banyan/internal/sys/atomicfile"
	"banyan/store"
)

// Mirrors, last values and GroupConfig.Copied need no durability guarantee, so they bypass the log.
// Each follower copies the changed files from the leader in full, in the background.

const (
	copyEvery = 500 * time.Millisecond
	// After a round of copying, a follower pauses copyPauseFactor times as long as the round took, up
	// to maxCopyPause.
	copyPauseFactor = 10
	maxCopyPause    = time.Minute
)

// copier is a follower's state between rounds of copying.
type copier struct {
	*Group
	term   uint64
	caches map[string]uint64 // fileHeader.Writes of the copies made in that term
}

// copyFiles keeps a follower's copies of the leader's files up to date until ctx ends.
func (g *Group) copyFiles(ctx context.Context) {
	c, failing := copier{Group: g}, false
	for pause := time.Duration(0); backoff.Sleep(ctx, max(copyEvery, min(pause, maxCopyPause))); {
		pause = 0
		leader := g.leader()
		if leader == nil || leader.Key == g.self.public() || g.diverged.Load() != nil {
			continue
		}
		began := time.Now()
		err := c.round(ctx, leader)
		if err == nil {
			pause = copyPauseFactor * time.Since(began)
			failing = false
		} else if store.IsFull(err) && !failing {
			g.log.Warn("the leader's mirrors cannot be copied", "error", err)
			failing = true
		} else {
			g.log.Debug("the leader's mirrors were not copied", "error", err)
		}
	}
}

// round fetches the leader's files that have changed, and deletes those that it no longer has.
func (c *copier) round(ctx context.Context, leader *Member) error {
	ctx, cancel := c.whileLeader(ctx, leader)
	defer cancel()
	conn, listed, err := c.network.call(ctx, leader, &request{Kind: kindCopies})
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	if listed.Term != c.term {
		c.term, c.caches = listed.Term, map[string]uint64{}
	}

	var wanted []string
	names := map[string]bool{}
	for _, f := range listed.Files {
		names[f.Name] = true
		if !c.has(&f) {
			wanted = append(wanted, f.Name)
		}
	}
	if err := send(conn, wanted); err != nil {
		return err
	}

	err = receiveFiles(conn, c.path(scratchFolder), func(f *fileHeader, path string) error {
		err := c.asFollower(func() error { return replaceCopy(path, filepath.Join(c.dir, f.Name)) })
		if err == nil {
			c.caches[f.Name] = f.Writes
		}
		return err
	})
	if err == nil {
		err = c.asFollower(func() error { return c.removeOthers(names) })
	}
	if err == nil {
		c.copied.Store(c.term)
		c.copyAge.reset()
	}
	return err
}

// has reports whether the local copy of a file is current.
func (c *copier) has(f *fileHeader) bool {
	if f.Writes != 0 {
		return c.caches[f.Name] == f.Writes
	}
	info, err := os.Stat(filepath.Join(c.dir, f.Name))
	return err == nil && info.Size() == f.Size && info.ModTime().Sub(f.Time).Abs() < time.Millisecond
}

// asFollower changes copied files, unless this member has become the leader and uses them.
func (c *copier) asFollower(change func() error) error {
	if !c.leading.TryLock() {
		return errNoLeader
	}
	defer c.leading.Unlock()
	if c.raft.CurrentTerm() != c.term {
		return errNoLeader
	}
	return change()
}

// replaceCopy moves a received file into place. A write-ahead log left by a crash belongs to the
// old file, and would corrupt the new one.
func replaceCopy(from, to string) error {
	if _, err := os.Stat(to + "-wal"); !errors.Is(err, fs.ErrNotExist) {
		if err := removeDatabase(to); err != nil {
			return err
		}
	}
	if err := atomicfile.MakeDirs(filepath.Dir(to), 0o700); err != nil {
		return err
	}
	if err := os.Rename(from, to); err != nil {
		return err
	}
	return atomicfile.SyncDir(filepath.Dir(to))
}

// removeOthers deletes the copies of files that the leader no longer has.
func (c *copier) removeOthers(names map[string]bool) error {
	files, err := c.plainFiles("mirrors")
	for _, f := range files {
		if !names[strings.TrimSuffix(strings.TrimSuffix(f.Name, "-wal"), "-shm")] {
			err = errors.Join(err, os.Remove(filepath.Join(c.dir, f.Name)))
			delete(c.caches, f.Name)
		}
	}
	return err
}

// plainFiles lists the files of GroupConfig.Copied, and those of the additional names.
func (g *Group) plainFiles(more ...string) (files []fileHeader, err error) {
	for _, name := range slices.Concat(g.cfg.Copied, more) {
		found, err := listFiles(g.dir, name)
		if err != nil {
			return nil, err
		}
		files = append(files, found...)
	}
	return files, nil
}

// serveCopies lists the leader's files, and sends those that a follower then asks for.
func (g *Group) serveCopies(conn net.Conn) error {
	t := g.term.Load()
	caches, open := g.store.Mirrors().Caches()
	if t == nil || !open || !t.isServing() {
		return refuse(conn, errNoLeader)
	}
	files, err := g.plainFiles()
	if err != nil {
		return err
	}

	copyOf := map[string]func(string) error{}
	for _, cache := range caches {
		files = append(files, fileHeader{Name: cache.Name, Writes: cache.Writes + 1})
		copyOf[cache.Name] = cache.CopyTo
	}
	var wanted []string
	if err := send(conn, &reply{Term: t.number, Files: files}); err != nil {
		return err
	}

	if err := receive(conn, &wanted); err != nil {
		return err
	}
	for _, f := range files {
		if !slices.Contains(wanted, f.Name) {
			continue
		}
		if f.Writes == 0 {
			err = sendFile(conn, filepath.Join(g.dir, f.Name), f)
		} else {
			err = g.sendCache(conn, f, copyOf[f.Name])
		}
		if err != nil {
			return err
		}
	}
	return send(conn, &fileHeader{})
}

// sendCache sends a consistent copy. A cache that cannot be copied is left out, so that it does not
// hold up the others.
func (g *Group) sendCache(conn net.Conn, header fileHeader, copyTo func(string) error) error {
	dir, err := os.MkdirTemp(g.path(scratchFolder), "cache")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	file := filepath.Join(dir, "copy.db")
	if err := copyTo(file); err != nil {
		g.log.Debug("a cache was not copied", "file", header.Name, "error", err)
		return nil
	}
	return sendFile(conn, file, header)
}
