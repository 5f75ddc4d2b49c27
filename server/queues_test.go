package server

import (
	"strings"
	"testing"

	"banyan/internal/waittest"
	"banyan/model"
	"banyan/server/internal/controller"
	"banyan/server/internal/router"
)

// TestRemovedQueueLeavesNoRecords removes a queue with more messages than one commit deletes.
func TestRemovedQueueLeavesNoRecords(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	put := func(path string, count int) {
		messages, err := model.ParseText(model.TypeTable, "body\n"+strings.Repeat("x\n", count))
		if err != nil {
			t.Fatal(err)
		}
		n.must(router.Request{Op: controller.OpCall, Path: model.MustPath(path), Name: "put", Arguments: []model.Argument{{Name: "messages", Value: messages}}})
	}
	n.must(creation("/queues/goes", "queue"))
	n.must(creation("/queues/stays", "queue"))
	put("/queues/goes", 1000)
	put("/queues/goes", 500)
	put("/queues/stays", 2)
	n.must(router.Request{Op: controller.OpRemove, Path: model.MustPath("/queues/goes")})
	waittest.Until(t, "only the head and the messages of the other queue", func() bool {
		count := 0
		err := n.store.Records(t.Context(), "queues", "", func(string, []byte) error {
			count++
			return nil
		})
		return err == nil && count == 3
	})
}
