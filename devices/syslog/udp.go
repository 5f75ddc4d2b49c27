package syslog

import (
	"context"
	"net"
	"net/netip"
	"sync"
	"time"

	"banyan/internal/sys/affinity"
)

const (
	maxDatagram    = 65507
	batchDatagrams = 64 // datagrams per system call
)

// receiveDatagrams moves datagrams into the backlog until ctx ends, and then drains the kernel's buffer.
func receiveDatagrams(ctx context.Context, conn *net.UDPConn, to *backlog) error {
	defer context.AfterFunc(ctx, func() { _ = conn.SetReadDeadline(time.Unix(1, 0)) })()
	in, err := newReceiver(conn)
	if err != nil {
		return err
	}
	var worker affinity.Worker
	defer worker.Done()
	take := func(wait bool) (int, error) {
		n, err := in.read(wait, to.put)
		to.wake()
		worker.Busy(n == batchDatagrams)
		return n, err
	}
	for {
		if _, err := take(true); ctx.Err() != nil {
			break
		} else if err != nil {
			return err
		}
	}
	_ = conn.SetReadBuffer(1) // the kernel now drops new datagrams, so that draining ends
	if conn.SetReadDeadline(time.Time{}) != nil {
		return nil
	}
	for n := batchDatagrams; n == batchDatagrams; {
		n, _ = take(false)
	}
	return nil
}

// addressOf returns an address without its port. IPv4-mapped addresses become IPv4.
func addressOf(at net.Addr) netip.Addr {
	if a, is := at.(*net.TCPAddr); is {
		return a.AddrPort().Addr().Unmap()
	}
	return netip.Addr{}
}

// kernelLoss adds up what the kernel dropped, over all sockets that a device has had.
type kernelLoss struct {
	mu    sync.Mutex // guards the rest
	conn  *net.UDPConn
	seen  uint32
	total int64
}

// watch switches to another socket, or to none if conn is nil.
func (k *kernelLoss) watch(conn *net.UDPConn) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.count()
	k.conn, k.seen = conn, 0
}

func (k *kernelLoss) current() int64 {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.count()
	return k.total
}

func (k *kernelLoss) count() {
	if k.conn == nil {
		return
	}
	if now, ok := dropped(k.conn); ok {
		k.total += int64(now - k.seen) // correct even when the kernel's counter wraps
		k.seen = now
	}
}
