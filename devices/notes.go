package devices

// NoteKeeper is a Publisher that remembers small facts about its context across restarts, such as the
// keys of its rows. A note is stored as JSON within a few seconds, so a crash can lose its last
// change. It must compress to 1 MiB, and is deleted after its context.
type NoteKeeper interface {
	// ReadNote decodes a note. It leaves into as it is if there is none.
	ReadNote(name string, into any)
	// WriteNote replaces a note, without waiting for the disk.
	WriteNote(name string, value any)
}

// ReadNote is NoteKeeper.ReadNote, or does nothing for another publisher.
func ReadNote(p Publisher, name string, into any) {
	if keeper, ok := p.(NoteKeeper); ok {
		keeper.ReadNote(name, into)
	}
}

// WriteNote is NoteKeeper.WriteNote, or does nothing for another publisher.
func WriteNote(p Publisher, name string, value any) {
	if keeper, ok := p.(NoteKeeper); ok {
		keeper.WriteNote(name, value)
	}
}

func (g *guardedPublisher) ReadNote(name string, into any) { ReadNote(g.to, name, into) }

func (g *guardedPublisher) WriteNote(name string, value any) {
	g.guard.run(func() { WriteNote(g.to, name, value) })
}
