package syslog

import (
	"net"
	"net/netip"
	"os"
	"strconv"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// receiver reads datagrams in batches with recvmmsg(2), without allocating. Package ipv4 would
// allocate an address for each.
type receiver struct {
	conn    syscall.RawConn
	memory  []byte
	headers [batchDatagrams]mmsghdr
	vectors [batchDatagrams]unix.Iovec
	senders [batchDatagrams]unix.RawSockaddrInet6 // also large enough for IPv4
	zones   map[uint32]string                     // names of interfaces
}

// mmsghdr is the kernel's struct of this name.
type mmsghdr struct {
	unix.Msghdr
	length uint32
}

func newReceiver(conn *net.UDPConn) (*receiver, error) {
	raw, err := conn.SyscallConn()
	r := &receiver{conn: raw, memory: make([]byte, batchDatagrams*maxDatagram), zones: map[uint32]string{0: ""}}
	for i := range r.headers {
		r.vectors[i].Base = &r.memory[i*maxDatagram]
		r.vectors[i].SetLen(maxDatagram)
		r.headers[i].Msghdr = unix.Msghdr{Name: (*byte)(unsafe.Pointer(&r.senders[i])), Iov: &r.vectors[i], Iovlen: 1}
	}
	return r, err
}

// read passes up to batchDatagrams datagrams to each, and returns their number. Their buffers are reused.
// Without wait it may return 0.
func (r *receiver) read(wait bool, each func([]byte, netip.Addr)) (int, error) {
	for i := range r.headers {
		r.headers[i].Namelen = unix.SizeofSockaddrInet6
	}
	var n uintptr
	var errno unix.Errno
	err := r.conn.Read(func(fd uintptr) bool {
		n, _, errno = unix.Syscall6(unix.SYS_RECVMMSG, fd, uintptr(unsafe.Pointer(&r.headers)), batchDatagrams, unix.MSG_DONTWAIT, 0, 0)
		return errno != unix.EAGAIN || !wait
	})
	switch {
	case err != nil, errno == unix.EAGAIN, errno == unix.EINTR:
		return 0, err
	case errno != 0:
		return 0, os.NewSyscallError("recvmmsg", errno)
	}
	for i := range int(n) {
		each(r.memory[i*maxDatagram:][:r.headers[i].length], r.sender(&r.senders[i]))
	}
	return int(n), nil
}

// sender converts a socket address as addressOf does.
func (r *receiver) sender(raw *unix.RawSockaddrInet6) netip.Addr {
	if raw.Family == unix.AF_INET {
		return netip.AddrFrom4((*unix.RawSockaddrInet4)(unsafe.Pointer(raw)).Addr)
	}
	zone, known := r.zones[raw.Scope_id]
	if !known {
		zone = strconv.FormatUint(uint64(raw.Scope_id), 10)
		if on, err := net.InterfaceByIndex(int(raw.Scope_id)); err == nil {
			zone = on.Name
		}
		r.zones[raw.Scope_id] = zone
	}
	return netip.AddrFrom16(raw.Addr).Unmap().WithZone(zone)
}
