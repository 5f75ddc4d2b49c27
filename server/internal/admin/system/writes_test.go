package system

import (
	"testing"
	"time"
)

func TestDailyWritesLeaveOutTheStartAndFollowTheLastDay(t *testing.T) {
	const hourly, quietFrom = 7000, 48 * 60
	var meter writeMeter
	var total int64
	for minute := range quietFrom + 26*60 {
		switch {
		case minute <= 15:
			total += 1e9
		case minute < quietFrom && minute%60 == 15:
			total += hourly
		}

		written, perDay := meter.observe(time.Unix(int64(60*minute), 0), total)
		right := true
		switch {
		case minute < 80:
			right = perDay.IsNone()
		case minute < quietFrom:
			right = perDay.Int64() == 24*hourly
		case minute == quietFrom+12*60:
			right = perDay.Int64() == 12*hourly
		case minute >= quietFrom+24*60:
			right = !perDay.IsNone() && perDay.Int64() == 0
		}
		if !right || written.Int64() != total {
			t.Fatalf("minute %d: %v of %d bytes written, %v a day", minute, written, total, perDay)
		}
	}
}

func TestUncountedWritesHaveNoValue(t *testing.T) {
	if got := parseWritten("wchar: 9\nwrite_bytes: 4096\ncancelled_write_bytes: 7\n"); got != 4096 {
		t.Errorf("got %d bytes, want 4096", got)
	}

	for _, text := range []string{"", "rchar: 1\nwchar: 9\n", "wchar: 9\nwrite_bytes: 0\n"} {
		var meter writeMeter
		for hour := range int64(5) {
			if written, perDay := meter.observe(time.Unix(3600*hour, 0), parseWritten(text)); !written.IsNone() || !perDay.IsNone() {
				t.Errorf("%q gives %v, and %v a day", text, written, perDay)
			}
		}
	}
}

func FuzzParseWritten(f *testing.F) {
	f.Add("wchar: 9\nwrite_bytes: 4096\n")
	f.Fuzz(func(_ *testing.T, text string) { parseWritten(text) })
}
