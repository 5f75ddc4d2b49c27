package devices

// PaddingReader is a Publisher whose node may still parse zero-padded numbers as release 0.3.0 did.
type PaddingReader interface {
	// ReadsPadding reports whether a text such as 08 is a number for a variable that was discovered as
	// one. Otherwise it is an identifier, which makes that variable bad.
	ReadsPadding() bool
}

// ReadsPadding asks a publisher that is a PaddingReader, and is false for any other.
func ReadsPadding(p Publisher) bool {
	reader, is := p.(PaddingReader)
	return is && reader.ReadsPadding()
}

// ReadsPadding delegates to the wrapped publisher.
func (g *guardedPublisher) ReadsPadding() bool { return ReadsPadding(g.to) }
