package cli

import (
	"context"
	"testing"

	"banyan/model"
)

// TestPlainKeysOutlastSignals checks that a second signal does not kill the program while a decrypted
// backup is on the disk, and that the next one does once it is removed.
func TestPlainKeysOutlastSignals(t *testing.T) {
	var keys PlainKeys
	ctx, interrupt := context.WithCancel(t.Context())
	killable := false
	if err := keys.While(ctx, func() error {
		interrupt()
		keys.whenReleased(func() { killable = true })
		if killable {
			t.Error("a signal kills the program while the keys are there")
		}
		return nil
	}); err != nil || !killable {
		t.Errorf("when they are gone: %v, a signal kills the program: %v", err, killable)
	}
	err := keys.While(ctx, func() error {
		t.Error("keys are written when a signal may kill the program")
		return nil
	})
	if model.KindOf(err) != model.KindCanceled {
		t.Errorf("after the signal: %v", err)
	}
}
