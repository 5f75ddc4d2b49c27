package disk

import (
	"syscall"

	"github.com/hanwen/go-fuse/v2/fuse"
)

func (v *fileSystem) Create(_ <-chan struct{}, in *fuse.CreateIn, name string, out *fuse.CreateOut) fuse.Status {
	return v.make(in.NodeId, OpCreate, name, syscall.S_IFREG|in.Mode&^in.Umask&0o7777, &out.EntryOut)
}

func (v *fileSystem) Mkdir(_ <-chan struct{}, in *fuse.MkdirIn, name string, out *fuse.EntryOut) fuse.Status {
	return v.make(in.NodeId, OpMkdir, name, syscall.S_IFDIR|in.Mode&^in.Umask&0o7777, out)
}

func (v *fileSystem) make(in uint64, op Op, name string, mode uint32, out *fuse.EntryOut) fuse.Status {
	return v.onEntry(in, name, op, func(dir *node, injected syscall.Errno) syscall.Errno {
		switch {
		case injected != 0:
			return injected
		case dir.names[name] != nil:
			return syscall.EEXIST
		case v.disk.capacity > 0 && v.disk.used >= v.disk.capacity:
			return syscall.ENOSPC
		}
		n := v.disk.add(mode)
		if n.isDir() {
			n.links++
		}
		v.disk.changeEntries(dirChange{{dir, name, n}})
		n.entry(out)
		return 0
	})
}

func (v *fileSystem) Open(_ <-chan struct{}, in *fuse.OpenIn, out *fuse.OpenOut) fuse.Status {
	out.OpenFlags = fuse.FOPEN_KEEP_CACHE
	return fuse.OK
}

func (v *fileSystem) Read(_ <-chan struct{}, in *fuse.ReadIn, buffer []byte) (fuse.ReadResult, fuse.Status) {
	count := 0
	status := v.onNode(in.NodeId, OpRead, func(n *node, injected syscall.Errno) syscall.Errno {
		if injected == 0 && in.Offset < uint64(len(n.data)) {
			count = copy(buffer, n.data[in.Offset:])
		}
		return injected
	})
	return fuse.ReadResultData(buffer[:count]), status
}

// writebackFlag marks the kernel's writeback of a memory-mapped page. No program waits for such a
// write, so it is not a step.
const writebackFlag = 1

func (v *fileSystem) Write(_ <-chan struct{}, in *fuse.WriteIn, data []byte) (uint32, fuse.Status) {
	op, written := OpWrite, 0
	if in.WriteFlags&writebackFlag != 0 {
		op = ""
	}
	status := v.onNode(in.NodeId, op, func(n *node, injected syscall.Errno) syscall.Errno {
		if injected != 0 {
			v.disk.write(n, int64(in.Offset), data[:v.disk.random.IntN(len(data)+1)])
			return injected
		}
		if written = v.disk.write(n, int64(in.Offset), data); written == 0 && len(data) > 0 {
			return syscall.ENOSPC
		}
		return 0
	})
	return uint32(written), status
}

func (v *fileSystem) Flush(<-chan struct{}, *fuse.FlushIn) fuse.Status { return fuse.OK }

func (v *fileSystem) Fsync(_ <-chan struct{}, in *fuse.FsyncIn) fuse.Status {
	return v.onNode(in.NodeId, OpSync, func(n *node, injected syscall.Errno) syscall.Errno {
		if injected != 0 {
			v.disk.failSync(n)
			return injected
		}
		n.sync()
		return 0
	})
}

func (v *fileSystem) OpenDir(_ <-chan struct{}, _ *fuse.OpenIn, _ *fuse.OpenOut) fuse.Status {
	return fuse.OK
}

func (v *fileSystem) FsyncDir(_ <-chan struct{}, in *fuse.FsyncIn) fuse.Status {
	return v.onNode(in.NodeId, OpSyncDir, func(dir *node, injected syscall.Errno) syscall.Errno {
		if injected != 0 {
			return injected // a later fsync may still succeed
		}
		v.disk.syncNames(dir)
		return 0
	})
}

func (v *fileSystem) ReadDir(_ <-chan struct{}, in *fuse.ReadIn, out *fuse.DirEntryList) fuse.Status {
	return v.onNode(in.NodeId, "", func(dir *node, _ syscall.Errno) syscall.Errno {
		for i, name := range sorted(dir.names) {
			n := dir.names[name]
			if uint64(i) >= in.Offset && !out.AddDirEntry(fuse.DirEntry{Name: name, Mode: n.mode, Ino: n.number, Off: uint64(i) + 1}) {
				break
			}
		}
		return 0
	})
}

func (v *fileSystem) Unlink(_ <-chan struct{}, in *fuse.InHeader, name string) fuse.Status {
	return v.remove(in.NodeId, name, false)
}

func (v *fileSystem) Rmdir(_ <-chan struct{}, in *fuse.InHeader, name string) fuse.Status {
	return v.remove(in.NodeId, name, true)
}

func (v *fileSystem) remove(in uint64, name string, directory bool) fuse.Status {
	return v.onEntry(in, name, OpRemove, func(dir *node, injected syscall.Errno) syscall.Errno {
		n := dir.names[name]
		switch {
		case injected != 0:
			return injected
		case n == nil:
			return syscall.ENOENT
		case directory && len(n.names) > 0:
			return syscall.ENOTEMPTY
		}
		v.disk.changeEntries(dirChange{{dir, name, nil}})
		return 0
	})
}

func (v *fileSystem) Rename(_ <-chan struct{}, in *fuse.RenameIn, from, to string) fuse.Status {
	return v.onEntry(in.NodeId, from, OpRename, func(dir *node, injected syscall.Errno) syscall.Errno {
		n, into := dir.names[from], v.disk.nodes[in.Newdir]
		switch {
		case injected != 0:
			return injected
		case n == nil || into == nil:
			return syscall.ENOENT
		case in.Flags != 0:
			return syscall.EINVAL
		}
		if before := into.names[to]; before != nil && len(before.names) > 0 {
			return syscall.ENOTEMPTY
		}
		v.disk.changeEntries(dirChange{{dir, from, nil}, {into, to, n}})
		return 0
	})
}

func (v *fileSystem) Link(_ <-chan struct{}, in *fuse.LinkIn, name string, out *fuse.EntryOut) fuse.Status {
	return v.onEntry(in.NodeId, name, OpLink, func(dir *node, injected syscall.Errno) syscall.Errno {
		n := v.disk.nodes[in.Oldnodeid]
		switch {
		case injected != 0:
			return injected
		case n == nil:
			return syscall.ENOENT
		case dir.names[name] != nil:
			return syscall.EEXIST
		}
		v.disk.changeEntries(dirChange{{dir, name, n}})
		n.entry(out)
		return 0
	})
}
