package server

import (
	"testing"

	"banyan/internal/testing/needs"
)

func TestTaskConsumesAQueue(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	admin := taskUser{t, n.Node, n.admin()}
	admin.create("/tasks/worker", "task", "queue=/queues/jobs", "retry_delay=10ms", `script=
if input == "poison":
    fail("cannot")
put("/queues/jobs" if input == "loop" else "/queues/done", input)`)
	admin.awaitValue("/tasks/worker", "problem", "queue: ")
	admin.create("/queues/done", "queue")
	admin.create("/queues/jobs", "queue", "max_attempts=2")

	admin.say("/queues/jobs", "put", `body={"n": 1}`)
	admin.awaitValue("/queues/jobs", "acked_total", "1 good")
	admin.expect(`ok "{\"n\":1}"`, "/tasks/worker", "test", "live=true", `script=result = call("/queues/done:peek")["messages"][0]["body"]`)
	admin.awaitValue("/tasks/worker", "state", "ok")

	admin.say("/queues/jobs", "put", "body=poison")
	admin.awaitValue("/queues/jobs", "dead", "1 good")
	admin.await("/tasks/worker", "3/failed/queue/1")

	admin.say("/queues/jobs", "put", "body=loop")
	admin.awaitValue("/queues/jobs", "dead", "2 good")
	admin.await("/tasks/worker", "13/skipped/queue/0 tasks triggered each other")
}

func TestTaskRecognizesARedeliveredMessage(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	admin := taskUser{t, n.Node, n.admin()}
	admin.create("/queues/jobs", "queue", "max_attempts=2")
	admin.create("/tasks/worker", "task", "queue=/queues/jobs", "retry_delay=10ms", `script=fail("run %d attempt %d" % (trigger.run, trigger.attempt))`)
	admin.say("/queues/jobs", "put", "body=same")
	admin.awaitValue("/queues/jobs", "dead", "1 good")
	if err := n.stop(); err != nil {
		t.Fatal(err)
	}

	admin.node = runNode(t, n.dir, n.password).Node
	admin.say("/queues/jobs", "redrive")
	admin.await("/tasks/worker", "4/failed")
	admin.say("/queues/jobs", "put", "body=same")
	admin.await("/tasks/worker", "6/failed")
	for run, want := range map[string]string{"1": "run 1 attempt 1", "2": "run 1 attempt 2", "3": "run 1 attempt 3", "5": "run 5 attempt 1"} {
		admin.expect(want, "/tasks/worker", "log", "run="+run)
	}
}
