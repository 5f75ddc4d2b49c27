package main

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"sync"
	"time"

	"banyan/model"
	"banyan/proto"
	"banyan/proto/apiv1"
	"banyan/proto/modelv1"

	"connectrpc.com/connect"
)

// kindOf returns the kind of a node's error. fromNode is false if the error did not come from a node.
func kindOf(err error) (kind model.ErrorKind, fromNode bool) {
	if sent, ok := errors.AsType[*connect.Error](err); ok {
		for _, detail := range sent.Details() {
			if value, decodeErr := detail.Value(); decodeErr == nil {
				if wire, ok := value.(*modelv1.Error); ok {
					return model.KindOf(proto.ToError(wire)), true
				}
			}
		}
	}
	return 0, false
}

// verdictOf returns the outcome that a request's error implies.
func verdictOf(err error) verdict {
	if err == nil {
		return done
	}
	kind, fromNode := kindOf(err)
	switch {
	case !fromNode, kind == model.KindUnknownFate, kind == model.KindTimeout, kind == model.KindCanceled, kind == model.KindInternal:
		return unknown
	}
	return refused
}

// load writes each node's setting and calls its counter, through random views, until ctx ends. stop
// waits until all outcomes are recorded.
func (w *world) load(ctx context.Context, seed uint64) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var work sync.WaitGroup
	for i := range w.members {
		random := rand.New(rand.NewPCG(seed, uint64(i)))
		work.Go(func() { w.write(ctx, i, random) })
		other := rand.New(rand.NewPCG(seed, uint64(i)+1000))
		work.Go(func() { w.callOn(ctx, i, other) })
	}
	return func() { cancel(); work.Wait() }
}

// viewsOf returns the views of a node.
func (w *world) viewsOf(owner int) []view {
	var all []view
	for _, v := range w.views {
		if v.owner == owner {
			all = append(all, v)
		}
	}
	return all
}

// requestInterval is the interval between requests of one type to one node.
const requestInterval = 300 * time.Millisecond

func (w *world) write(ctx context.Context, owner int, random *rand.Rand) {
	views := w.viewsOf(owner)
	writes := w.oracle.written[owner]
	for ctx.Err() == nil {
		v := views[random.IntN(len(views))]
		value := writes.next()
		requestCtx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
		err := w.members[v.viewer].set(requestCtx, v.prefix+setDevice+":seed", strconv.FormatInt(value, 10))
		cancel()
		outcome := verdictOf(err)
		writes.record(value, outcome)
		w.oracle.count([...]string{unknown: "sets of unknown fate", done: "sets", refused: "sets refused"}[outcome])
		wait(ctx, time.Duration(float64(requestInterval)*(0.5+random.Float64())))
	}
}

// queueDeadline is the deadline of queued requests.
const queueDeadline = 20 * time.Second

func (w *world) callOn(ctx context.Context, owner int, random *rand.Rand) {
	views := w.viewsOf(owner)
	for ctx.Err() == nil {
		v := views[random.IntN(len(views))]
		call := &trackedCall{word: fmt.Sprintf("%x", random.Uint64()), from: w.members[v.viewer], owner: w.members[owner], started: time.Now()}
		q := &apiv1.CallRequest{Path: v.prefix + counterDevice, Function: "count", Texts: map[string]string{"word": call.word}}
		if random.IntN(4) == 0 {
			id := [16]byte{}
			for i := range id {
				id[i] = byte(random.Uint32())
			}
			call.id = hex.EncodeToString(id[:])
			call.until = time.Now().Add(queueDeadline)
			q.Id = call.id
			q.Until = queueDeadline.String()
			q.Async = true
		}
		requestCtx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
		_, err := call.from.request(requestCtx, q)
		cancel()
		call.answer, call.err = verdictOf(err), err
		if call.answer == done && call.id != "" {
			call.answer = queued
		}
		w.oracle.count([...]string{unknown: "calls of unknown fate", done: "calls", refused: "calls refused", queued: "requests kept"}[call.answer])
		w.oracle.mu.Lock()
		w.oracle.calls = append(w.oracle.calls, call)
		w.oracle.mu.Unlock()
		wait(ctx, time.Duration(float64(requestInterval)*(1+2*random.Float64())))
	}
}
