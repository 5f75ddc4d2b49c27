package disk

import (
	"fmt"
	"io"
	"log"
	"os"
	"syscall"

	"github.com/hanwen/go-fuse/v2/fuse"
)

// Mount mounts the disk at dir for all processes, until unmount is called. It needs root and
// /dev/fuse, but no helper program. Each mount starts with empty kernel caches, as after a boot.
// Stop the programs before unmounting, because it disconnects them.
func (d *Disk) Mount(dir string) (unmount func() error, err error) {
	if err := checkPrerequisites(); err != nil {
		return nil, err
	}
	server, err := fuse.NewServer(&fileSystem{fuse.NewDefaultRawFileSystem(), d}, dir, &fuse.MountOptions{
		DirectMountStrict: true, FsName: "banyan-disk", Name: "banyan", DisableXAttrs: true, AllowOther: true, DisableReadDirPlus: true,
		MaxWrite: 1 << 20, Logger: log.New(io.Discard, "", 0),
	})
	if err != nil {
		return nil, fmt.Errorf("mounting a disk for tests at %s: %w", dir, err)
	}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		server.Serve()
	}()
	if err := server.WaitMount(); err != nil {
		return nil, err
	}
	return func() error {
		// Force it, because a mount namespace copied from this one may still hold the mount.
		if err := syscall.Unmount(dir, syscall.MNT_FORCE|syscall.MNT_DETACH); err != nil {
			return fmt.Errorf("unmounting the disk at %s: %w", dir, err)
		}
		<-ended
		return nil
	}, nil
}

// checkPrerequisites returns an error if this process cannot mount a disk.
func checkPrerequisites() error {
	if os.Getuid() != 0 {
		return fmt.Errorf("a disk for tests is mounted by root only: run the test as root")
	}
	device, err := os.OpenFile("/dev/fuse", os.O_RDWR, 0)
	if err != nil {
		return fmt.Errorf("a disk for tests needs FUSE (modprobe fuse; in a container the device /dev/fuse as well): %w", err)
	}
	return device.Close()
}

// fileSystem is the disk's FUSE file system.
type fileSystem struct {
	fuse.RawFileSystem
	disk *Disk
}

// cacheForever is the kernel's cache timeout: only the kernel changes a mounted disk.
const cacheForever = 1 << 30

// onNode runs an operation on the node with this number.
func (v *fileSystem) onNode(number uint64, op Op, act func(n *node, injected syscall.Errno) syscall.Errno) fuse.Status {
	return v.onEntry(number, "", op, act)
}

// onEntry is like onNode, for an operation on a name in a directory.
func (v *fileSystem) onEntry(number uint64, name string, op Op, act func(n *node, injected syscall.Errno) syscall.Errno) fuse.Status {
	label := func() string {
		label := v.disk.nameOf(v.disk.nodes[number])
		if name != "" {
			label += "/" + name
		}
		return label
	}
	return fuse.Status(v.disk.do(op, label, func(injected syscall.Errno) syscall.Errno {
		n := v.disk.nodes[number]
		if n == nil {
			return syscall.ESTALE
		}
		return act(n, injected)
	}))
}

func (n *node) attributes(out *fuse.Attr) {
	out.Ino = n.number
	out.Mode = n.mode
	out.Nlink = n.links
	out.Size = uint64(len(n.data))
	out.Blocks = uint64(blocks(len(n.data)) / 512)
	out.Blksize = 4096
	at := n.changed
	out.SetTimes(&at, &at, &at)
}

func (n *node) entry(out *fuse.EntryOut) {
	out.NodeId, out.Generation = n.number, 1
	out.EntryValid, out.AttrValid = cacheForever, cacheForever
	n.attributes(&out.Attr)
}

func (v *fileSystem) String() string { return "banyan-disk" }

func (v *fileSystem) Lookup(_ <-chan struct{}, in *fuse.InHeader, name string, out *fuse.EntryOut) fuse.Status {
	return v.onNode(in.NodeId, "", func(dir *node, _ syscall.Errno) syscall.Errno {
		n := dir.names[name]
		if n == nil {
			return syscall.ENOENT
		}
		n.entry(out)
		return 0
	})
}

func (v *fileSystem) GetAttr(_ <-chan struct{}, in *fuse.GetAttrIn, out *fuse.AttrOut) fuse.Status {
	return v.onNode(in.NodeId, "", func(n *node, _ syscall.Errno) syscall.Errno {
		out.AttrValid = cacheForever
		n.attributes(&out.Attr)
		return 0
	})
}

func (v *fileSystem) SetAttr(_ <-chan struct{}, in *fuse.SetAttrIn, out *fuse.AttrOut) fuse.Status {
	size, truncates := in.GetSize()
	op := Op("")
	if truncates {
		op = OpTruncate
	}
	return v.onNode(in.NodeId, op, func(n *node, injected syscall.Errno) syscall.Errno {
		if injected != 0 {
			return injected
		}
		if mode, ok := in.GetMode(); ok {
			n.mode = n.mode&syscall.S_IFMT | mode&0o7777
		}
		if at, ok := in.GetMTime(); ok {
			n.changed = at
		}
		if truncates && !v.disk.truncate(n, int(size)) {
			return syscall.ENOSPC
		}
		out.AttrValid = cacheForever
		n.attributes(&out.Attr)
		return 0
	})
}

func (v *fileSystem) Access(<-chan struct{}, *fuse.AccessIn) fuse.Status { return fuse.OK }

func (v *fileSystem) StatFs(_ <-chan struct{}, in *fuse.InHeader, out *fuse.StatfsOut) fuse.Status {
	return v.onNode(in.NodeId, "", func(*node, syscall.Errno) syscall.Errno {
		capacity := v.disk.capacity
		if capacity == 0 {
			capacity = 1 << 40
		}
		out.Bsize = 4096
		out.Frsize = 4096
		out.NameLen = 255
		out.Blocks = uint64(capacity / 4096)
		out.Files = 1 << 20
		out.Ffree = 1 << 20
		out.Bfree = uint64(max(0, capacity-v.disk.used) / 4096)
		out.Bavail = out.Bfree
		return 0
	})
}
