package refsite

import (
	"cmp"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// AgentConfig configures an Agent.
type AgentConfig struct {
	// Address must be on loopback. The default is a free port on 127.0.0.1.
	Address netip.AddrPort
	// Community is "public" by default. Requests with another one are ignored.
	Community string
	// Objects are served until SetObjects replaces them. Their order does not matter.
	Objects []Object
	// Now is the clock of moving values, time.Now by default. It is called concurrently.
	Now func() time.Time
}

// Agent answers SNMP v1 and v2c requests on a UDP port, one at a time. It is safe for concurrent
// use. Start it outside a bubble of testing/synctest, where its open socket would stop the clock.
type Agent struct {
	cfg     AgentConfig
	socket  *net.UDPConn
	closed  chan struct{}
	close   sync.Once
	serving sync.WaitGroup

	objects atomic.Pointer[[]Object]
	delay   atomic.Int64
	silent  atomic.Bool
	stalled atomic.Pointer[string] // an encoded OID

	requests, values atomic.Uint64
}

// NewAgent starts an agent. The caller must call Close.
func NewAgent(cfg AgentConfig) (*Agent, error) {
	cfg.Community = cmp.Or(cfg.Community, "public")
	cfg.Address = cmp.Or(cfg.Address, netip.MustParseAddrPort("127.0.0.1:0"))
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if !cfg.Address.Addr().IsLoopback() {
		return nil, fmt.Errorf("a simulated agent listens on loopback only, not on %s", cfg.Address)
	}
	socket, err := net.ListenUDP("udp", net.UDPAddrFromAddrPort(cfg.Address))
	if err != nil {
		return nil, err
	}
	a := &Agent{cfg: cfg, socket: socket, closed: make(chan struct{})}
	a.SetObjects(cfg.Objects)
	a.serving.Go(a.serve)
	return a, nil
}

// Close stops the agent and frees its port.
func (a *Agent) Close() {
	a.close.Do(func() { close(a.closed) })
	_ = a.socket.Close() // an answer that is lost now does not matter
	a.serving.Wait()
}

// Address is where the agent listens, as HOST:PORT.
func (a *Agent) Address() string { return a.socket.LocalAddr().String() }

// SetObjects replaces all objects. Each response comes entirely from the old or the new ones.
func (a *Agent) SetObjects(objects []Object) {
	objects = sorted(objects)
	a.objects.Store(&objects)
}

// SetDelay makes the agent take this long, in real time, for each response.
func (a *Agent) SetDelay(d time.Duration) { a.delay.Store(int64(d)) }

// SetStalled leaves requests for anything below an OID unanswered, as a hung subagent does. "" ends that.
func (a *Agent) SetStalled(oid string) {
	if oid == "" {
		a.stalled.Store(nil)
		return
	}
	a.stalled.Store(new(mustOID(oid)))
}

func (a *Agent) stalls(q request) bool {
	oid := a.stalled.Load()
	return oid != nil && slices.ContainsFunc(q.names, func(name string) bool { return strings.HasPrefix(name, *oid) })
}

// Served counts the requests answered so far, and the values in their responses.
func (a *Agent) Served() (requests, values uint64) { return a.requests.Load(), a.values.Load() }

// maxDatagram is the largest response. A bulk response is cut to it, and any other is tooBig.
const maxDatagram = 8192

func (a *Agent) serve() {
	buffer := make([]byte, maxDatagram)
	var r response
	for {
		n, from, err := a.socket.ReadFromUDPAddrPort(buffer)
		if err != nil {
			return
		}
		q, ok := parseRequest(buffer[:n])
		if !ok || string(q.community) != a.cfg.Community || a.silent.Load() || a.stalls(q) {
			continue
		}
		if delay := a.delay.Load(); delay > 0 {
			select {
			case <-a.closed:
				return
			case <-time.After(time.Duration(delay)):
			}
		}
		datagram := r.answer(q, *a.objects.Load(), a.cfg.Now())
		a.requests.Add(1)
		a.values.Add(uint64(r.values))
		_, _ = a.socket.WriteToUDPAddrPort(datagram, from) // the manager repeats its request
	}
}

// request is a decoded message. Its byte slices share the datagram's memory.
type request struct {
	version                   int // 0 for v1, 1 for v2c
	kind                      byte
	community, id, bindings   []byte
	nonRepeaters, repetitions int
	names                     []string
}

func parseRequest(datagram []byte) (q request, ok bool) {
	e := elements{rest: datagram}
	e.rest = e.expect(tagSequence)
	q.version, q.community = e.count(), e.expect(tagOctets)
	q.kind, e.rest = e.next()
	q.id = e.expect(tagInteger)
	q.nonRepeaters = e.count()
	q.repetitions = e.count()
	q.bindings = e.expect(tagSequence)
	for e.rest = q.bindings; len(e.rest) > 0 && !e.bad; {
		binding := elements{rest: e.expect(tagSequence)}
		q.names = append(q.names, string(binding.expect(tagOID)))
		e.bad = e.bad || binding.bad
	}
	inEveryVersion := q.kind == tagGet || q.kind == tagGetNext || q.kind == tagSet
	known := inEveryVersion || q.kind == tagGetBulk && q.version == 1
	return q, !e.bad && q.version <= 1 && known
}

// Error statuses (RFC 3416, section 3).
const (
	statusTooBig      = 1
	statusNoSuchName  = 2
	statusNotWritable = 17
)

// response builds datagrams, reusing its buffers.
type response struct {
	values                  int
	bindings, first, second []byte
}

// answer returns the response to a request. It is valid until the next call.
func (r *response) answer(q request, objects []Object, now time.Time) []byte {
	r.bindings, r.values = r.bindings[:0], 0
	status, index := r.fill(q, objects, now)
	if status != 0 {
		r.bindings, r.values = r.bindings[:0], 0
		if status != statusTooBig || q.version == 0 {
			r.bindings = append(r.bindings, q.bindings...)
		}
	}
	r.first = appendElement(r.first[:0], tagInteger, q.id)
	r.first = appendNumber(appendNumber(r.first, tagInteger, status), tagInteger, uint64(index))
	r.first = appendElement(r.first, tagSequence, r.bindings)
	r.second = appendElement(appendNumber(r.second[:0], tagInteger, uint64(q.version)), tagOctets, q.community)
	r.second = appendElement(r.second, tagResponse, r.first)
	r.first = appendElement(r.first[:0], tagSequence, r.second)
	return r.first
}

// fill adds the bindings, or returns an error status and the position of its cause.
func (r *response) fill(q request, objects []Object, now time.Time) (status uint64, index int) {
	maxBytes := maxDatagram - 32 - len(q.community) - len(q.id)
	next := make([]int, len(q.names)) // for each name, the position of the object to send
	for i, name := range q.names {
		at, found := slices.BinarySearchFunc(objects, name, func(o Object, name string) int { return compareOIDs(o.name, name) })
		hidden := func() bool { return q.version == 0 && at < len(objects) && objects[at].tag == tagCounter64 }
		switch {
		case q.kind == tagSet && q.version == 1:
			return statusNotWritable, i + 1
		case q.kind == tagSet, q.kind == tagGet && (!found || hidden()):
			at = len(objects)
		case q.kind != tagGet:
			for ; found || hidden(); found = false {
				at++
			}
		}
		next[i] = at
		if q.version == 0 && at == len(objects) {
			return statusNoSuchName, i + 1
		}
	}
	if q.kind == tagGetBulk {
		r.fillBulk(q, objects, next, now, maxBytes)
		return 0, 0
	}
	missing := pick(q.kind == tagGet, noSuchObject, endOfMIB)
	for i, at := range next {
		o := Object{q.names[i], missing}
		if at < len(objects) {
			o = objects[at]
		}
		if !r.add(o, now, maxBytes) {
			return statusTooBig, 0
		}
	}
	return 0, 0
}

var noSuchObject, endOfMIB = octets(tagNoSuchObject, ""), octets(tagEndOfMIB, "")

func (r *response) fillBulk(q request, objects []Object, next []int, now time.Time, maxBytes int) {
	fixed := min(q.nonRepeaters, len(next))
	for round, more := 0, true; more && round < max(q.repetitions, 1); round++ {
		more = false
		for i, at := range next {
			answeredOnce := i < fixed && round > 0
			neverRepeated := i >= fixed && q.repetitions == 0
			if answeredOnce || neverRepeated {
				continue
			}
			o := Object{q.names[i], endOfMIB}
			if at < len(objects) {
				o, more = objects[at], true
				q.names[i], next[i] = o.name, at+1
			}
			if !r.add(o, now, maxBytes) {
				return
			}
		}
	}
}

// add appends a binding if the response stays within maxBytes.
func (r *response) add(o Object, now time.Time, maxBytes int) bool {
	r.first = o.append(appendElement(r.first[:0], tagOID, o.name), now)
	if len(r.bindings)+len(r.first)+4 > maxBytes {
		return false
	}
	r.bindings = appendElement(r.bindings, tagSequence, r.first)
	r.values++
	return true
}

func pick[T any](condition bool, then, otherwise T) T {
	if condition {
		return then
	}
	return otherwise
}
