package rules

import (
	"fmt"
	"testing"
	"time"

	"banyan/internal/condition"
	"banyan/model"
)

// BenchmarkObserve has 1,000 rules, a hundred of which require no specific value, with state for
// 100,000 keys. Each event matches three. Without the index, each rule is tried on each event.
func BenchmarkObserve(b *testing.B) {
	for _, indexed := range []bool{true, false} {
		b.Run(fmt.Sprintf("index=%t", indexed), func(b *testing.B) {
			e := &Engine{}
			if err := e.Set(thousand()); err != nil {
				b.Fatal(err)
			}
			if !indexed {
				e.index = index{}
				for severity := range e.index.others {
					e.index.others[severity] = e.rules
				}
			}
			events := make([]*condition.Subject, 100_000)
			for i := range events {
				at := model.Time(1_800_000_000e9) + model.Time(i)*model.Time(10*time.Microsecond)
				events[i] = &condition.Subject{Path: "/devices/syslog", KeptEvent: &model.KeptEvent{Committed: at, Key: model.EventKeyAt(at), Event: model.Event{
					Source: fmt.Sprintf("host-%d", i), Name: "message", Severity: model.SeverityInfo, Message: "session opened for user root by (uid=0)",
					Fields: []model.Argument{
						{Name: "app", Value: model.String(fmt.Sprintf("app-%d", i%450))}, {Name: "facility", Value: model.Int64(int64(i % 450))}, {Name: "pid", Value: model.Int64(int64(i))},
					},
				}}}
			}
			for _, s := range events {
				if indexed {
					e.Observe(s)
				}
			}
			b.ReportAllocs()
			at := 0
			for b.Loop() {
				e.Observe(events[at%len(events)])
				at++
			}
			groups := 0
			for _, r := range e.rules {
				groups += len(r.groups)
			}
			b.ReportMetric(float64(groups), "keys")
			b.ReportMetric(float64(at)/b.Elapsed().Seconds(), "events/s")
		})
	}
}

func thousand() []Rule {
	rules := make([]Rule, 1000)
	for i := range rules {
		r := Rule{ID: model.ContextID{Number: uint64(i + 1)}, By: []string{"fields.app"}, Count: 1000, Window: time.Hour, Severity: model.SeverityWarning}
		switch {
		case i < 50:
			r.When = fmt.Sprintf(`message.contains("disk %d")`, i)
		case i < 99:
			r.When = fmt.Sprintf(`severity >= warning && message.contains("disk %d")`, i)
		case i == 99:
			r.When, r.By = `severity >= info && message.contains("session")`, []string{"source"}
		case i < 550:
			r.When = fmt.Sprintf(`fields.app == "app-%d" && severity >= info`, i-100)
		default:
			r.When = fmt.Sprintf(`name == "message" && fields.facility == %d`, i-550)
		}
		rules[i] = r
	}
	return rules
}
