package devices

// ChildUpdates is one batch for one of a device's contexts.
type ChildUpdates struct {
	To      Publisher
	Updates []Update
}

// BulkPublisher is a Publisher that can publish to many of its descendants in one step. Drivers use
// it through PublishAll.
type BulkPublisher interface {
	// PublishAll has the effect of publishing each batch in turn. It may overwrite their field To.
	// Contexts whose creation was deferred are created together.
	PublishAll(batches []ChildUpdates)
}

// PublishAll publishes to descendants of p. Where each has few variables, that is much cheaper than a
// Publish for each. It may overwrite the field To, and the caller may reuse the slices afterwards.
func PublishAll(p Publisher, batches []ChildUpdates) {
	if bulk, ok := p.(BulkPublisher); ok {
		bulk.PublishAll(batches)
		return
	}
	for _, b := range batches {
		b.To.Publish(b.Updates)
	}
}

// CreateAll creates the listed descendants of p whose creation was deferred. They are created in
// one step, even if they have different parents. A failure has the same effect as in Publish.
func CreateAll(p Publisher, descendants []Publisher) {
	batches := make([]ChildUpdates, len(descendants))
	for i, to := range descendants {
		batches[i].To = to
	}
	if bulk, ok := p.(BulkPublisher); ok {
		bulk.PublishAll(batches)
	}
}

var _ BulkPublisher = (*guardedPublisher)(nil)

// PublishAll takes the guard's lock once for all children that share the guard.
func (g *guardedPublisher) PublishAll(batches []ChildUpdates) {
	for i := range batches {
		if child, ok := batches[i].To.(*guardedPublisher); ok && child.guard == g.guard {
			batches[i].To = child.to
		}
	}
	g.guard.run(func() { PublishAll(g.to, batches) })
}
