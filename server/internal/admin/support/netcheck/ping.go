package netcheck

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"time"

	"banyan/internal/backoff"
	"banyan/model"

	"golang.org/x/net/icmp"
	"golang.org/x/net/ipv4"
	"golang.org/x/net/ipv6"
)

const pings, pingInterval = 4, 250 * time.Millisecond

// pinger sends echo requests to one address.
type pinger struct {
	conn           *icmp.PacketConn
	to             net.Addr
	request, reply icmp.Type
}

// newPinger opens a raw socket, or else a ping socket, which needs no privilege.
func newPinger(to netip.Addr) (p pinger, err error) {
	raw, unprivileged := "ip4:icmp", "udp4"
	p.request, p.reply = ipv4.ICMPTypeEcho, ipv4.ICMPTypeEchoReply
	if to.Is6() {
		raw, unprivileged = "ip6:ipv6-icmp", "udp6"
		p.request, p.reply = ipv6.ICMPTypeEchoRequest, ipv6.ICMPTypeEchoReply
	}

	p.to = &net.IPAddr{IP: to.AsSlice(), Zone: to.Zone()}
	if p.conn, err = icmp.ListenPacket(raw, ""); errors.Is(err, os.ErrPermission) {
		p.to = net.UDPAddrFromAddrPort(netip.AddrPortFrom(to, 0))
		p.conn, err = icmp.ListenPacket(unprivileged, "")
	}
	if errors.Is(err, os.ErrPermission) {
		err = &model.Error{Kind: model.KindUnsupported, Detail: "this node may not send pings", Remedy: "use the port test or traceroute, which need no privilege"}
	}
	return p, err
}

// once sends one ping. It recognises the reply by its random payload, since a raw socket also gets the
// replies to other pings.
func (p pinger) once(number int) (took time.Duration, err error) {
	payload := []byte(rand.Text())
	packet, err := (&icmp.Message{Type: p.request, Body: &icmp.Echo{Seq: number, Data: payload}}).Marshal(nil)
	if err != nil {
		return 0, err
	}
	began := time.Now()
	if err := p.conn.SetDeadline(began.Add(replyTimeout)); err != nil {
		return 0, err
	}
	if _, err := p.conn.WriteTo(packet, p.to); err != nil {
		return 0, err
	}

	for buffer := make([]byte, 1500); ; {
		n, _, err := p.conn.ReadFrom(buffer)
		if err != nil {
			return 0, err
		}
		message, err := icmp.ParseMessage(p.reply.Protocol(), buffer[:n])
		if err == nil && message.Type == p.reply && bytes.HasSuffix(buffer[:n], payload) {
			return time.Since(began), nil
		}
	}
}

// Ping sends four echo requests.
func Ping(ctx context.Context, host string) (Result, error) {
	to, err := resolve(ctx, host)
	if err != nil {
		return Result{Summary: err.Error()}, nil
	}
	p, err := newPinger(to)
	if err != nil {
		return Result{}, err
	}
	defer p.conn.Close()

	var r Result
	replies := 0
	for number := range pings {
		switch took, err := p.once(number); {
		case err == nil:
			replies++
			r.Steps = append(r.Steps, Step{to.String(), took, "reply"})
		case errors.Is(err, os.ErrDeadlineExceeded):
			r.Steps = append(r.Steps, Step{Outcome: "no reply"})
		default:
			r.Steps = append(r.Steps, Step{Outcome: err.Error()})
		}
		if number < pings-1 && !backoff.Sleep(ctx, pingInterval) {
			return Result{}, ctx.Err()
		}
	}
	r.OK = replies > 0
	r.Summary = fmt.Sprintf("%s answered %d of %d pings", to, replies, pings)
	return r, nil
}
