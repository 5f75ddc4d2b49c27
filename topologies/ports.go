package topologies

import (
	"errors"
	"net"
	"slices"
	"sync"
	"syscall"
	"time"

	"banyan/model"
)

// recentlyAllocated holds the latest addresses that allocateAddresses has returned. Their nodes may not be
// listening yet, so the kernel can offer the same ports again.
var recentlyAllocated struct {
	sync.Mutex
	addresses [1024]string
	next      int
}

// allocateAddresses allocates free loopback ports, none of which it has returned recently.
func allocateAddresses(count int) ([]string, error) {
	r := &recentlyAllocated
	r.Lock()
	defer r.Unlock()
	var addresses []string
	for len(addresses) < count {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return nil, model.Errorf(model.KindExhausted, "no free port: %w", err)
		}
		defer l.Close() // held until the end, so that the next attempt gets another
		if address := l.Addr().String(); !slices.Contains(r.addresses[:], address) {
			r.addresses[r.next], r.next = address, (r.next+1)%len(r.addresses)
			addresses = append(addresses, address)
		}
	}
	return addresses, nil
}

// portReleaseTime is how long the sockets of a killed process may keep its port busy.
const portReleaseTime = time.Second

// portInUse reports whether another program keeps listening on an address.
func portInUse(address string) bool {
	for end := time.Now().Add(portReleaseTime); ; time.Sleep(portReleaseTime / 50) {
		l, err := net.Listen("tcp", address)
		if err == nil {
			_ = l.Close() // no connection was accepted
		}
		if !errors.Is(err, syscall.EADDRINUSE) {
			return false
		}
		if time.Now().After(end) {
			return true
		}
	}
}

// assignAddresses chooses the addresses of a stopped node: the fixed ones, otherwise its previous
// ones if they are free, otherwise new ones. It reports each address that had to change.
func assignAddresses(n *Node, s *nodeState, progressf func(format string, args ...any)) error {
	for _, listener := range []struct {
		what, fixed string
		to          *string
	}{{"links", n.Listeners.Links, &s.Links}, {"the API", n.Listeners.API, &s.API}, {"plain HTTP", n.Listeners.HTTP, &s.HTTP}} {
		previous := *listener.to
		switch {
		case listener.to == &s.HTTP && listener.fixed == "":
			s.HTTP = ""
			continue
		case listener.fixed != "" && listener.fixed != AutoPort:
			if portInUse(listener.fixed) {
				return &model.Error{
					Kind: model.KindUnavailable, Detail: n.Name + ": the port of " + listener.fixed + ", for " + listener.what + ", is taken by another program",
					Remedy: "end that program, or leave the listener out of the file: then a free port is drawn",
				}
			}
			*listener.to = listener.fixed
			continue
		case previous != "" && !portInUse(previous):
			continue
		}
		allocated, err := allocateAddresses(1)
		if err != nil {
			return err
		}
		*listener.to = allocated[0]
		if previous != "" {
			progressf("%s: %s, for %s, is taken by another program; it is now %s", n.Name, previous, listener.what, allocated[0])
		}
	}
	return nil
}
