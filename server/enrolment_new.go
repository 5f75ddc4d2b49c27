package server

import "context"

// Enrolment makes links: by invitation, by joining, and by recovery.
type Enrolment struct {
	*links
	shelf       *keptShelf
	succeedRoot func(ctx context.Context, who, why string) error
	recoveries  recoveries
	hashes      invitedHashes
}

// newEnrolment makes the part. rotateRoot replaces the node's root CA.
func newEnrolment(l *links, shelf *keptShelf, rotateRoot func(ctx context.Context, who, why string) error) *Enrolment {
	e := &Enrolment{links: l, shelf: shelf, succeedRoot: rotateRoot}
	e.recoveries.open = make(map[string]*openRecovery)
	return e
}
