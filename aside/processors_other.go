//go:build !linux

package aside

// leaveFirst does nothing: threads do not choose their processors here.
func leaveFirst() (back func() bool) { return nil }
