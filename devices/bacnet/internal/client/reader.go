package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"banyan/internal/bacnet/wire"
)

// MaxArray is the length of the longest array that is read.
const MaxArray = 20_000

// Estimated sizes in an answer, in bytes.
const (
	headerSize   = 3
	objectSize   = 7
	propertySize = 10
	indexSize    = 3
)

var propertySizes = map[wire.Property]int{
	wire.OutOfService: 5, wire.Reliability: 6, wire.StatusFlags: 7, wire.PriorityArray: 36, wire.TimeOfDeviceRestart: 16,
	wire.ObjectName: 40, wire.Description: 60, wire.ActiveText: 20, wire.InactiveText: 20, wire.StateText: 100, wire.WeeklySchedule: 200,
	wire.Units: 6, wire.EventTimeStamps: 40, wire.VendorName: 40, wire.ModelName: 30, wire.FirmwareRevision: 20, wire.SerialNumber: 20,
}

// arrays are the properties that can be read by index if they do not fit into an answer.
var arrays = []wire.Property{wire.PriorityArray, wire.StateText, wire.WeeklySchedule, wire.DoorMembers}

// Reader reads many properties with as few requests as a device can take. It learns that size from
// failures, so long texts and values should not share a Reader. It is safe for concurrent use.
type Reader struct {
	Conn   *Conn
	budget atomic.Int64 // estimated bytes of an answer; 0 until a request has been too large
}

// Budget is the estimated size of the largest answer that it asks for.
func (r *Reader) Budget() int { return cmp.Or(int(r.budget.Load()), r.Conn.APDU()) }

// Cost estimates the requests, or the part of one, that it takes to read properties of an object.
func (r *Reader) Cost(properties ...wire.Property) float64 {
	if !r.Conn.Multiple {
		return float64(len(properties))
	}
	size := objectSize
	for _, property := range properties {
		size += cmp.Or(propertySizes[property], propertySize)
	}
	return float64(size) / float64(r.Budget())
}

// Reset forgets the failures.
func (r *Reader) Reset() { r.budget.Store(0) }

// All returns a result for each property; those of an object must be adjacent. It fails only if ctx
// ends or the device is gone. If the first property of an object gets no answer, the others are not tried.
func (r *Reader) All(ctx context.Context, refs []Ref) ([]Result, error) {
	b := batch{Reader: r, Conn: *r.Conn, refs: refs, results: make([]Result, len(refs))}
	for from := 0; from < len(refs); {
		to := b.fit(from)
		if _, err := b.get(ctx, from, to); err != nil {
			return nil, err
		}
		from = to
	}
	return b.results, nil
}

// batch is one call of All.
type batch struct {
	*Reader
	Conn         Conn // noRetry is set once a request has got no answer
	refs         []Ref
	results      []Result
	silentResult *Result     // the result of the first property of silentObject
	silentObject wire.Object // the last object that has not answered
}

func (b *batch) beginsObject(i int) bool { return i == 0 || b.refs[i-1].Object != b.refs[i].Object }

// size estimates what a property adds to an answer that begins at from.
func (b *batch) size(from, i int) int {
	size := cmp.Or(propertySizes[b.refs[i].Property], propertySize)
	if b.refs[i].Indexed {
		size += indexSize
	}
	if i == from || b.beginsObject(i) {
		size += objectSize
	}
	return size
}

// fit returns the end of the next request. It prefers whole objects, so that a value and its flags are
// read at the same moment.
func (b *batch) fit(from int) int {
	if !b.Conn.Multiple {
		return from + 1
	}

	size, whole := headerSize+b.size(from, from), 0
	for i := from + 1; i < len(b.refs); i++ {
		if b.beginsObject(i) {
			whole = i
		}
		size += b.size(from, i)
		if size > b.Budget() {
			return cmp.Or(whole, i)
		}
	}
	return len(b.refs)
}

// get reads a range of the properties, in parts if it has to. culprit reports whether one of them has
// failed on its own; otherwise a failure of the range was due to its size.
func (b *batch) get(ctx context.Context, from, to int) (culprit bool, err error) {
	if to-from == 1 {
		return b.single(ctx, from)
	}
	failure := b.Conn.GetMultiple(ctx, b.refs[from:to], b.results[from:to])
	if failure == nil {
		return false, nil
	}
	if err := b.Conn.Gone(ctx, failure); err != nil {
		return false, err
	}

	silent := errors.Is(failure, ErrSilent)
	mayBeLost := silent && b.Conn.noRetry && b.refs[from].Object == b.refs[to-1].Object
	b.Conn.noRetry = b.Conn.noRetry || silent

	size := headerSize
	for i := from; i < to; i++ {
		size += b.size(from, i)
	}
	for _, end := range b.parts(from, to, silent) {
		found, err := b.get(ctx, from, end)
		if err != nil {
			return false, err
		}
		culprit = culprit || found
		from = end
	}

	if !culprit && !mayBeLost {
		b.budget.Store(int64(min(b.Budget(), size*2/3)))
	}
	return culprit, nil
}

// parts returns the ends of the two halves of a range, or of each property if it has only one object. After
// silence it returns those of each object, since every half that fails would take another timeout.
func (b *batch) parts(from, to int, silent bool) []int {
	var all, between []int
	for i := from + 1; i < to; i++ {
		all = append(all, i)
		if b.beginsObject(i) || b.refs[i].Indexed {
			between = append(between, i)
		}
	}
	if len(between) == 0 {
		return append(all, to)
	}
	if silent {
		return append(between, to)
	}
	return []int{between[len(between)/2], to}
}

// single reads one property with ReadProperty, and an array by index if it cannot be read whole.
func (b *batch) single(ctx context.Context, i int) (culprit bool, err error) {
	ref, result := b.refs[i], &b.results[i]
	if b.silentResult != nil && b.silentObject == ref.Object {
		*result = *b.silentResult
		return true, nil
	}

	*result = b.Conn.Get(ctx, ref)
	if result.Err == nil {
		return false, nil
	}
	if err := b.Conn.Gone(ctx, result.Err); err != nil {
		return true, err
	}

	wholeArray := !ref.Indexed && slices.Contains(arrays, ref.Property)
	switch {
	case wholeArray && !IsAny(result.Err, wire.ErrUnknownProperty, wire.ErrUnknownObject, ErrSilent):
		*result, err = b.elements(ctx, ref, b.Conn.Get(ctx, ref.At(0)))
	case errors.Is(result.Err, ErrSilent) && b.beginsObject(i):
		b.silentResult, b.silentObject = result, ref.Object
	}
	return true, err
}

// Gone returns an error if the failure of a request means that the device is unreachable. It returns nil
// if there was no failure, or if it concerns only that request.
func (c *Conn) Gone(ctx context.Context, failure error) error {
	switch {
	case IsAnswer(failure):
		return nil
	case errors.Is(failure, ErrSilent):
		return c.Ping(ctx)
	}
	return failure
}

// Array reads an array of primitives whole or, if that fails or gives too few, by index. If only some
// elements fail, the result has both the others and an error.
func (r *Reader) Array(ctx context.Context, ref Ref) (Result, error) {
	whole := r.Conn.Get(ctx, ref)
	if err := r.Conn.Gone(ctx, whole.Err); err != nil {
		return whole, err
	}

	length := r.Conn.Get(ctx, ref.At(0))
	if n, _ := length.Value.At(0).Unsigned(); whole.Err == nil && n <= uint64(len(whole.Value)) {
		return whole, r.Conn.Gone(ctx, length.Err)
	}
	return r.elements(ctx, ref, length)
}

func (r *Reader) elements(ctx context.Context, ref Ref, length Result) (Result, error) {
	array := Result{Arrival: length.Arrival}
	n, isNumber := length.Value.At(0).Unsigned()
	switch {
	case length.Err != nil:
		return length, r.Conn.Gone(ctx, length.Err)
	case !isNumber:
		array.Err = r.Conn.Mismatch()
		return array, nil
	case n > MaxArray:
		array.Err = fmt.Errorf("it has %d elements; the limit is %d", n, MaxArray)
		return array, nil
	}

	refs := make([]Ref, n)
	for i := range refs {
		refs[i] = ref.At(uint32(i + 1))
	}
	results, err := r.All(ctx, refs)
	for _, element := range results {
		array.Value = append(array.Value, element.Value...)
		array.Err = cmp.Or(array.Err, element.Err)
	}
	return array, err
}
