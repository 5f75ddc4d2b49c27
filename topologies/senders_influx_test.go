package topologies

import (
	"os/exec"
	"testing"

	"banyan/internal/needs"
)

func TestHeavySenderInfluxClient(t *testing.T) {
	needs.Time(t)
	s := upSenders(t)
	// More than the client's default batch of 1,000 lines, which it compresses.
	const many = `for (let i = 0; i < 2500; i++) writer.writePoint(new Point('belt').tag('part', 'p' + i).intField('items', 2)); writer.close()`
	for _, want := range []struct{ readings, items string }{{"1", "5000"}, {"2", "10000"}} {
		client := exec.CommandContext(t.Context(), needs.Program(t, "node"), "-e", s.recipe("InfluxDB client", "writer.close()", many))
		client.Dir = "testdata/senders"
		if output, err := client.CombinedOutput(); err != nil || len(output) > 0 {
			t.Fatalf("%v: %s", err, output)
		}
		s.valueAtHQ(`count_over_time(oven_celsius{line="a"}[1h])`, want.readings)
		s.valueAtHQ(`sum(sum_over_time(belt_items[1h]))`, want.items)
	}
}
