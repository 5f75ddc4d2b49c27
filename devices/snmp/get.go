package snmp

import (
	"context"
	"slices"

	"github.com/gosnmp/gosnmp"

	"banyan/model"
)

// get reads objects, and stores each answer at the same index of to. An object that the device
// lacks is absent, and one that fails is broken. An error means that the device did not answer at
// all.
func (s *session) get(ctx context.Context, list []oid, to []reading) error {
	_, err := s.getWithCause(ctx, list, to)
	return err
}

// getAny is like get, but fails with the cause if some objects are broken and none could be read.
func (s *session) getAny(ctx context.Context, list []oid, to []reading) error {
	cause, err := s.getWithCause(ctx, list, to)
	if err != nil || slices.ContainsFunc(to, reading.present) {
		return err
	}
	return cause
}

// getWithCause is like get, and also returns why the last broken object could not be read.
func (s *session) getWithCause(ctx context.Context, list []oid, to []reading) (cause, err error) {
	for len(list) > 0 {
		if err := s.acquire(ctx); err != nil {
			return nil, err
		}
		s.lastCause = cause
		n, err := s.getFirst(ctx, list, to)
		cause = s.lastCause
		s.release()
		if err != nil {
			return nil, err
		}
		list, to = list[n:], to[n:]
	}
	return cause, nil
}

// getFirst reads as many objects from the start of the list as the device accepts in one request.
func (s *session) getFirst(ctx context.Context, list []oid, to []reading) (n int, err error) {
	before := s.size
	for {
		n = min(s.size.oids(), len(list))
		switch err := s.getSome(ctx, list[:n], to[:n]); {
		case err == errTrySmaller: //nolint:errorlint // never wrapped
			s.size.unanswered(n, false)
		case err != nil:
			s.size = before // restore the request size: a device that is down is no reason to shrink requests
			return 0, err
		default:
			return n, nil
		}
	}
}

// getSome reads objects in one request, and splits it if the device finds it too big. An object
// that causes an error is dropped and the rest requested again, so it takes at most two requests
// per object.
func (s *session) getSome(ctx context.Context, list []oid, to []reading) error {
	answer, err := s.request(ctx, gosnmp.GetRequest, list, 0, 0)
	if err == nil && answer.Error == gosnmp.NoError {
		if err = assign(list, answer.Variables, to); err == nil {
			return nil
		}
	}
	switch {
	case err != nil && (model.KindOf(err) != model.KindCorrupt || ctx.Err() != nil):
		return err
	case err != nil && len(list) == 1:
		to[0], s.lastCause = reading{form: broken}, err
		return nil
	case len(list) == 1:
		to[0] = s.failedAt(answer.Error)
		return nil
	case err != nil:
	case answer.Error == gosnmp.TooBig:
		s.size.tooBig(len(list), false)
	case answer.ErrorIndex >= 1 && int(answer.ErrorIndex) <= len(list):
		to[answer.ErrorIndex-1] = s.failedAt(answer.Error)
		return s.getAround(ctx, list, to, int(answer.ErrorIndex)-1)
	}
	half := len(list) / 2
	if err := s.getSome(ctx, list[:half], to[:half]); err != nil {
		return err
	}
	return s.getSome(ctx, list[half:], to[half:])
}

// failedAt is the reading of an object for which the device answered with an error status.
func (s *session) failedAt(e gosnmp.SNMPError) reading {
	if e == gosnmp.NoSuchName {
		return reading{form: absent}
	}
	s.lastCause = s.refusedRead(e)
	return reading{form: broken, text: status(e)}
}

// getAround reads all objects but one, in a single request. SNMPv1 agents report only one missing
// object per request.
func (s *session) getAround(ctx context.Context, list []oid, to []reading, without int) error {
	rest := make([]oid, 0, len(list)-1)
	rest = append(append(rest, list[:without]...), list[without+1:]...)
	answers := make([]reading, len(rest))
	if err := s.getSome(ctx, rest, answers); err != nil {
		return err
	}
	copy(to[:without], answers[:without])
	copy(to[without+1:], answers[without:])
	return nil
}

// assign matches the answers to the requested objects. It tolerates agents that answer out of
// order.
func assign(list []oid, answers []gosnmp.SnmpPDU, to []reading) error {
	found := false
	for i, o := range list {
		to[i] = reading{form: broken}
		if i < len(answers) && answers[i].Name == string(o) {
			to[i], found = read(&answers[i]), true
			continue
		}
		for j := range answers {
			if answers[j].Name == string(o) {
				to[i], found = read(&answers[j]), true
				break
			}
		}
	}
	if !found {
		return model.Errorf(model.KindCorrupt, "the device responds with other objects than were requested")
	}
	return nil
}
