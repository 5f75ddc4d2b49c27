package controller

import (
	"maps"
	"sync"

	"banyan/model"
)

// Part names a child that a driver creates.
type Part struct {
	Parent  model.ContextID
	Segment string
}

// returningParts has the IDs that the parts of restored devices had, until their drivers find them again.
type returningParts struct {
	mu  sync.Mutex
	ids map[Part]model.ContextID
}

// ExpectParts makes IDOfPart return the former IDs of the parts of devices that are being restored.
// They are forgotten at a restart.
func (c *Commits) ExpectParts(ids map[Part]model.ContextID) {
	r := &c.returning
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.ids == nil {
		r.ids = map[Part]model.ContextID{}
	}
	maps.Copy(r.ids, ids)
}

// IDOfPart returns the ID for a new part: the one that it had before its device was removed, or a new one.
func (c *Commits) IDOfPart(part Part) model.ContextID {
	r := &c.returning
	r.mu.Lock()
	defer r.mu.Unlock()
	id, expected := r.ids[part]
	if !expected {
		return c.NewID()
	}
	delete(r.ids, part)
	return id
}
