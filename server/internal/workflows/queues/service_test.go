package queues

import (
	"strings"
	"testing"

	"banyan/internal/testing/waittest"
	"banyan/server/internal/core/controller"
	"banyan/server/moduletest"
)

// TestRemovedQueueLeavesNoRecords removes a queue with more messages than one commit deletes.
func TestRemovedQueueLeavesNoRecords(t *testing.T) {
	t.Parallel()
	n := moduletest.Start(t, func(n *moduletest.Node) []controller.Module {
		return []controller.Module{Module(n.Env, n.Router.Decider)}
	})
	admin := n.Admin()
	put := func(path string, count int) { admin.Call(path+":put", "messages=body\n"+strings.Repeat("x\n", count)) }
	admin.Create("/queues/goes", "queue")
	admin.Create("/queues/stays", "queue")
	put("/queues/goes", 1000)
	put("/queues/goes", 500)
	put("/queues/stays", 2)

	admin.Remove("/queues/goes")
	waittest.Until(t, "only the head and the messages of the other queue", func() bool {
		count := 0
		err := n.Store.Records(t.Context(), "queues", "", func(string, []byte) error {
			count++
			return nil
		})
		return err == nil && count == 3
	})
}
