package server

import (
	"testing"

	"banyan/server/internal/admin/system"
)

// TestSystemFunctions checks that every function that /system declares has a handler, and that every
// handler is declared.
func TestSystemFunctions(t *testing.T) {
	t.Parallel()
	calls := startNode(t).system.SystemCalls()
	for _, f := range system.NodeSchema.Functions {
		if calls[f.Name] == nil {
			t.Errorf("%s is declared, and nothing does it", f.Name)
		}
		delete(calls, f.Name)
	}
	for name := range calls {
		t.Errorf("%s is not declared", name)
	}
}
