package schedule

import (
	"iter"
	"strings"
	"time"

	"banyan/model"
)

// SettingGaps lists the periods, as START/END, between a window's end and the moment when it was given a
// later one. It was not in effect then, whatever its other settings say now.
const SettingGaps = "gaps"

// maxGaps bounds that list. Beyond it, the two oldest gaps become one.
const maxGaps = 1000

type gap struct{ start, end model.Time }

func parseGaps(list string) (gaps []gap, err error) {
	for text := range strings.FieldsSeq(strings.ReplaceAll(list, ",", " ")) {
		start, end, _ := strings.Cut(text, "/")
		var g gap
		if g.start, err = model.ParseTime(start); err != nil {
			return nil, err
		}
		if g.end, err = model.ParseTime(end); err != nil {
			return nil, err
		}
		gaps = append(gaps, g)
	}
	return gaps, nil
}

// GapsAfter returns the value of SettingGaps for a window that gets another end now, or no value if that
// leaves no new gap.
func (s *Schedule) GapsAfter(until, now model.Time) model.Value {
	isOver := s.until != 0 && s.until < now
	isReopened := until == 0 || until > now
	if !isOver || !isReopened {
		return model.Value{}
	}

	gaps := append([]gap{}, s.gaps...)
	gaps = append(gaps, gap{s.until, now})
	if len(gaps) > maxGaps {
		gaps[1].start = gaps[0].start
		gaps = gaps[1:]
	}
	texts := make([]string, len(gaps))
	for i, g := range gaps {
		texts[i] = g.start.String() + "/" + g.end.String()
	}
	return model.String(strings.Join(texts, ","))
}

// outsideGaps yields the parts of a period that lie in no gap.
func (s *Schedule) outsideGaps(from, until time.Time) iter.Seq2[time.Time, time.Time] {
	return func(yield func(start, end time.Time) bool) {
		for _, g := range s.gaps {
			if end := earlier(g.start.Std(), until); from.Before(end) && !yield(from, end) {
				return
			}
			from = later(from, g.end.Std())
		}
		yield(from, until)
	}
}
