package snmptrap

import (
	"context"
	"encoding/hex"
	"errors"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"banyan/devices"
	"banyan/model"
)

// device is a trap receiver on one address.
//
// An inform is acknowledged only after its event is on disk. A sender that gets no acknowledgement
// resends it, and the duplicate is not stored again. This holds within one run of the device: an
// inform that was stored but not acknowledged just before a restart is stored twice. Traps are sent
// only once, so those that overflow the queue are lost, and counted.
type device struct {
	listen   string
	receiver *receiver // used only by Stream
	folder   folder    // used only by Stream
	inbox    *inbox

	library  atomic.Pointer[library] // nil until the folder was read
	storeErr atomic.Pointer[error]   // why events cannot be stored now; nil if they can
	refusal  atomic.Pointer[string]  // the most recent refusal

	received, stored, unparsed, repeated, refused, lost, lostByKernel atomic.Int64

	mu     sync.Mutex // guards all fields below
	socket *socket    // nil while not listening
}

var _ devices.Streamer = (*device)(nil)

// open returns the socket, and opens it if necessary.
func (d *device) open(ctx context.Context) (*socket, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.socket != nil {
		return d.socket, nil
	}
	s, err := openSocket(ctx, d.listen)
	if err != nil {
		return nil, d.cannotListen(err)
	}
	d.socket = s
	return s, nil
}

func (d *device) cannotListen(err error) error {
	if _, ok := errors.AsType[*model.Error](err); ok {
		return err
	}
	e := &model.Error{Kind: model.KindUnavailable, Detail: "cannot listen on " + d.listen, Err: err}
	switch {
	case errors.Is(err, syscall.EACCES), errors.Is(err, syscall.EPERM):
		e.Remedy = "ports below 1024 need the capability CAP_NET_BIND_SERVICE: grant it to the node's service, or listen on a higher port and redirect 162 to it in the firewall"
	case errors.Is(err, syscall.EADDRINUSE):
		e.Remedy = "another program or device, such as snmptrapd, uses this port: stop it, or choose another port"
	case errors.Is(err, syscall.EADDRNOTAVAIL):
		e.Remedy = "choose an address that this machine has"
	}
	return e
}

// closeSocket closes a socket, and forgets it if it is still the current one.
func (d *device) closeSocket(s *socket) {
	d.mu.Lock()
	defer d.mu.Unlock()
	s.close()
	if d.socket == s {
		d.socket = nil
	}
}

// Poll checks that the device is listening and that events can be stored, and publishes the
// counters.
func (d *device) Poll(ctx context.Context, publish devices.Publisher) error {
	s, err := d.open(ctx)
	if err != nil {
		return err
	}
	d.publishCounters(publish, s)
	if storeErr := d.storeErr.Load(); storeErr != nil {
		return &model.Error{Kind: model.KindUnavailable, Detail: "traps cannot be stored and are queued", Err: *storeErr}
	}
	return nil
}

// publishCounters publishes the device's variables.
func (d *device) publishCounters(publish devices.Publisher, s *socket) {
	now := model.TimeOf(time.Now())
	batch := make([]devices.Update, 0, len(schema.Variables))
	add := func(variable int, v model.Value) {
		batch = append(batch, devices.Update{Variable: variable, Value: v, Source: now})
	}
	add(variableAddress, model.String(s.address()))
	add(variableEngineID, model.String(hex.EncodeToString(d.receiver.engine.id)))
	add(variableReceived, model.Int64(d.received.Load()))
	add(variableKept, model.Int64(d.stored.Load()))
	add(variableUnparsed, model.Int64(d.unparsed.Load()))
	add(variableRepeated, model.Int64(d.repeated.Load()))
	add(variableRefused, model.Int64(d.refused.Load()))
	add(variableLost, model.Int64(d.lost.Load()))
	add(variableLostByKernel, model.Int64(d.lostByKernel.Load()))
	refusal, modules, problems := "", 0, ""
	if last := d.refusal.Load(); last != nil {
		refusal = *last
	}
	if l := d.library.Load(); l != nil {
		modules, problems = l.modules, l.problemText()
	}
	add(variableLastRefused, model.String(refusal))
	add(variableModules, model.Int64(int64(modules)))
	add(variableProblems, model.String(problems))
	publish.Publish(batch)
}

// Call always fails: the device has only the common functions.
func (d *device) Call(context.Context, int, []model.Argument, devices.Publisher) ([]model.Argument, error) {
	return nil, model.Errorf(model.KindUnsupported, "a trap receiver has no such function")
}

// Write always fails: no variable is writable.
func (d *device) Write(context.Context, int, model.Value, devices.Publisher) error {
	return model.Errorf(model.KindUnsupported, "a trap receiver has no writable variable")
}

// Close closes the socket, unless Stream already has.
func (d *device) Close() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.socket != nil {
		d.socket.close()
		d.socket = nil
	}
	return nil
}
