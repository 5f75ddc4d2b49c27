package broker

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"banyan/store"
)

func TestAFloodOfCommandsIsCounted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var rows auditTrail
		send := func(guarded bool, topic string) {
			rows.add(trailSource{"token", guarded}, trailTopic{topic: topic}, store.Audit{What: topic})
		}
		const flood = 10_000
		for i := range flood {
			send(false, "dimmer")
			send(false, fmt.Sprint("lamp", i))
		}
		send(true, "door")

		listed := rows.take(false)
		if len(listed) > rowsPerTopic*(trailTopics+1) || listed[len(listed)-1].What != "door" {
			t.Fatalf("a flood gives %d rows, of which the last is %q", len(listed), listed[len(listed)-1].What)
		}
		time.Sleep(trailPeriod - time.Second)
		if early := rows.take(false); early != nil {
			t.Fatalf("before the period ends, there are the rows %v", early)
		}

		time.Sleep(time.Second)
		total := len(listed)
		for _, row := range rows.take(false) {
			var counted int
			if _, err := fmt.Sscanf(row.What, "%d more", &counted); err != nil {
				t.Fatal(err)
			}
			total += counted
		}
		if total != 2*flood+1 {
			t.Errorf("the rows account for %d commands, want %d", total, 2*flood+1)
		}

		for range rowsPerTopic + 1 {
			send(false, "dimmer")
		}
		if last := rows.take(true); len(last) != rowsPerTopic+1 || !strings.HasPrefix(last[rowsPerTopic].What, "1 more") {
			t.Errorf("a broker that stops in the next period writes %v", last)
		}
	})
}
