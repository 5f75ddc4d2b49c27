package historyfile

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"banyan/internal/text/dialect"
	"banyan/internal/text/lazyregexp"
	"banyan/model"
)

// moment is where a row has one of its times: a column of dates or timestamps, and one of times of day or -1.
type moment struct{ date, clock int }

var noMoment = moment{-1, -1}

var (
	intervalText  = lazyregexp.New(`(?i)^(.*\d\S*(?: [ap]m)?) (?:-|–|to|bis|tot) (\d.*)$|^(\d\d?:\d\d) ?[-–] ?(\d\d?:\d\d)$`)
	startWords    = strings.Fields(`start begin beginn from von van vanaf od anfang début desde inizio`)
	endWords      = strings.Fields(`end ende until to bis tot do fin hasta fine stop`)
	dateNameAffix = lazyregexp.New(`date|time|datum|uhrzeit|zeit`)
)

// cutInterval splits a cell like "10:00-10:15" or "2026-01-02 10:00 to 2026-01-02 11:00". Any other
// text is returned as from.
func cutInterval(text string) (from, to string, is bool) {
	const longestClocks = len("10:00 – 10:15")
	mayBeClocks := len(text) <= longestClocks && strings.Contains(text, ":")
	if !mayBeClocks && strings.Count(text, " ") < 2 {
		return text, "", false
	}
	m := intervalText.FindStringSubmatch(text)
	if m == nil {
		return text, "", false
	}
	from, to = m[1]+m[3], m[2]+m[4]
	if onlyClock.MatchString(to) && !strings.Contains(from, ":") { // a date and its time of day
		return text, "", false
	}
	return from, to, true
}

func isTimeOrInterval(text string) bool {
	from, _, _ := cutInterval(text)
	return isTime(from)
}

// holdsClocks reports whether a column has times of day.
func (r *reader) holdsClocks(column int) bool {
	text, _, _ := cutInterval(r.firstFilledCell(column))
	namedAsTime := r.isNamed(column, timeNames)
	isClock := onlyClock.MatchString(text) && (strings.Contains(text, ":") || namedAsTime)
	isDayFraction := namedAsTime && len(r.columnsNamed(timeNames)) > 1 && dayFraction.MatchString(text)
	return isClock && column != r.key || isDayFraction
}

// holdsZones reports whether a column has time zones. EST in a column of statuses means estimated.
func (r *reader) holdsZones(column int) bool {
	texts, _ := r.distinct(column)
	hasOnlyZones := !slices.ContainsFunc(texts, func(text string) bool { return !dialect.IsZone(text) })
	hasOtherName := r.isNamedAsStatus(column) || r.isNamed(column, tagNames)
	return r.isNamed(column, offsetNames) || hasOnlyZones && !hasOtherName
}

// dateColumns returns the columns that may have the dates of the value column.
func (r *reader) dateColumns() []int {
	dates := r.unassignedColumns(func(i int) bool { return r.isNamed(i, timeNames) && !r.holdsClocks(i) })
	plain := slices.Concat(r.table.Find("time"), r.table.Find("timestamp"))
	if len(plain) == 1 && slices.Contains(dates, plain[0]) && hasClock(r.firstFilledCell(plain[0])) {
		return plain
	}
	if len(dates) == 0 {
		dates = r.unassignedColumns(func(i int) bool { return isTimeOrInterval(r.firstFilledCell(i)) })
	}
	if len(dates) == 0 {
		return r.unassignedColumns(func(i int) bool { return i == r.key && isStamp(r.firstFilledCell(i)) })
	}

	varying := slices.DeleteFunc(slices.Clone(dates), func(i int) bool {
		texts, _ := r.distinct(i)
		return len(texts) == 1 && !r.namesEdge(i, slices.Concat(startWords, endWords))
	})
	if len(varying) > 0 {
		dates = varying
	}
	return r.ofOwnTable(dates)
}

// ofOwnTable keeps those columns that are in the value's table, if several tables with equal headers stand side by side.
func (r *reader) ofOwnTable(columns []int) []int {
	var starts []int
	if len(columns) > 0 && r.table.Header[columns[0]].Text != "" {
		starts = r.table.Find(r.table.Header[columns[0]].Text)
	}
	if len(starts) < 2 {
		return columns
	}
	after, _ := slices.BinarySearch(starts, r.value)
	own := max(after-1, 0)
	end := append(starts, len(r.table.Header))[own+1]
	return slices.DeleteFunc(columns, func(i int) bool { return i < starts[own] || i >= end })
}

// namesEdge reports whether a column's name has one of some words, also as in "StartDate".
func (r *reader) namesEdge(column int, words []string) bool {
	name := dateNameAffix.ReplaceAllString(strings.ToLower(r.table.Header[column].Text), " ")
	return slices.ContainsFunc(wordsOf(name), func(word string) bool { return slices.Contains(words, word) })
}

// findTimes finds the column of timestamps, or one of dates and one of times of day, or two of those for
// the start and the end of an interval.
func (r *reader) findTimes() error {
	if offsets := r.unassignedColumns(r.holdsZones); len(offsets) == 1 {
		r.offset = offsets[0]
	}
	clocks := r.ofOwnTable(r.unassignedColumns(r.holdsClocks))
	if r.time >= 0 {
		if len(clocks) == 1 && clocks[0] < r.clock && len(r.dateColumns()) == 0 {
			r.start = moment{r.time, clocks[0]}
		}
		r.findIntervalInCell()
		return nil
	}

	dates := r.dateColumns()
	if len(dates) > 0 {
		if texts, _ := r.distinct(dates[0]); slices.ContainsFunc(texts, hasClock) {
			clocks = nil
		}
	}
	isPair := func(columns []int) bool {
		return len(columns) == 2 && (r.namesEdge(columns[0], startWords) || r.namesEdge(columns[1], endWords))
	}
	switch {
	case len(dates) == 1 && isPair(clocks), isPair(dates) && len(clocks) == 2:
		r.chooseEdge(moment{dates[0], clocks[0]}, moment{dates[len(dates)-1], clocks[1]})
		return nil
	case isPair(dates) && len(clocks) == 0:
		r.chooseEdge(moment{dates[0], -1}, moment{dates[1], -1})
		return nil
	case len(dates) == 0:
		return invalidRow(r.table.Header, "it is unclear which of the columns %s has the times: give --time-column NAME, or DATE,TIME for two", r.quotedNames(r.unassignedColumns(anyColumn)))
	case len(dates) > 1:
		r.ask(invalidRow(r.table.Header, "it is unclear which of the columns %s has the times: give --time-column NAME, or DATE,TIME for two", r.quotedNames(dates)))
	}

	r.time = dates[0]
	if len(clocks) > 0 {
		r.clock = clocks[0]
		both := r.argument(r.time) + "," + r.argument(clocks[len(clocks)-1])
		days, _ := r.distinct(r.time)
		if len(clocks) > 1 {
			r.ask(invalidRow(r.table.Header, "the columns %s all have times of day: choose one, like --time-column %q", r.quotedNames(clocks), both))
		} else if len(days) == len(r.rows) && !r.isNamed(r.clock, timeNames) { // it may be a duration
			r.ask(invalidRow(r.table.Header, "it is unclear whether %s is the time of day: give --time-column %q, or only the first of them", r.quotedName(r.clock), both))
		}
	}
	r.findIntervalInCell()
	return nil
}

// findIntervalInCell notices that the cells of the times each have a start and an end.
func (r *reader) findIntervalInCell() {
	own := moment{r.time, r.clock}
	if _, _, is := cutInterval(r.firstFilledCell(max(r.time, r.clock))); is {
		r.chooseEdge(own, own)
	}
}

// chooseEdge takes the start or the end of each row's interval as its time. Only the user knows whether
// the values are amounts, which belong to the start, or meter readings, which are taken at the end.
func (r *reader) chooseEdge(start, end moment) {
	r.start, r.end = start, end
	chosen := start
	switch r.At {
	case atEnd:
		chosen = end
	case "":
		r.ask(invalidRow(r.table.Header, "each row is an interval: give --at start if its value is an amount or an average, or --at end if it is a meter reading (or name a --time-column)"))
	}
	r.time, r.clock = chosen.date, chosen.clock
	r.note("Each row is an interval, and is stored at its " + cmp.Or(r.At, atStart) + ".")
}

const atStart, atEnd = "start", "end"

// edgeOf returns the time of a row at the start or the end of its interval. An end that is only a time of
// day, and is not after the start, is on the next day.
func (r *reader) edgeOf(row []model.Cell, at moment, isEnd bool) (stamp, error) {
	s, err := r.stampOf(row, at, isEnd)
	if err != nil || !isEnd {
		return s, err
	}
	start, err := r.stampOf(row, r.start, false)
	isSameDay := start.date == s.date
	if isSameDay && r.start.date == at.date && start.clock-s.clock > time.Hour { // less is the change from summer time
		s.clock += 24 * time.Hour
	}
	s.endsInterval = isSameDay && start.clock < s.clock
	return s, err
}

// endDaysAtMidnight moves 00:00 to the next day where it follows the evening of its own date in a sorted
// file, since such times are the ends of intervals.
func endDaysAtMidnight(stamps []stamp) (moved bool) {
	for i := 2; i < len(stamps); i++ {
		s, last, before := &stamps[i], stamps[i-1], stamps[i-2]
		isSameDay := s.instant.IsZero() && s.date == last.date && s.date == before.date
		followsEvening := last.clock >= evening && before.clock < last.clock
		if isSameDay && s.clock == 0 && followsEvening {
			s.clock, moved = 24*time.Hour, true
		}
	}
	return moved
}

// checkDayTotals refuses a date without a time of day that follows the times of its own day, as a subtotal does.
// A workbook's midnight looks the same, so there an evening before it is the end of the day.
func (r *reader) checkDayTotals(stamps []stamp) error {
	for i := 2; i < len(stamps) && r.clock < 0; i++ {
		s, last, before := stamps[i], stamps[i-1], stamps[i-2]
		isSameDay := s.instant.IsZero() && s.date == last.date && s.date == before.date
		isDate := s.clock == 0 && len(r.timeText(r.rows[i])) < len(r.timeText(r.rows[i-1]))
		isMidnight := (r.isWorkbook || s.serial) && last.clock >= evening
		followsItsDay := isSameDay && before.clock < last.clock
		if isDate && followsItsDay && !isMidnight {
			return invalidRow(r.rows[i], "%.40q has no time of day, and may be the total of the rows above it: remove such rows, or write 24:00", r.timeText(r.rows[i]))
		}
	}
	return nil
}

const evening = 18 * time.Hour

// dropTotals leaves out the rows of a day or more that begin together with a shorter one. Some exports
// have those totals between their quarter hours.
func (r *reader) dropTotals(order string) {
	if r.end == noMoment {
		return
	}

	startOf := func(row []model.Cell) string {
		date, _, _ := cutInterval(row[r.start.date].Text)
		if r.start.clock >= 0 {
			date += " " + row[r.start.clock].Text
		}
		return strings.TrimSuffix(strings.TrimSuffix(date, " 00:00:00"), " 00:00") // a workbook leaves out midnight
	}
	lengthOf := func(row []model.Cell) time.Duration {
		from, _ := r.edgeOf(row, r.start, false) // a row that cannot be read has no length, and is refused later
		to, err := r.edgeOf(row, r.end, true)
		if err != nil || len(from.orders) == 0 || len(to.orders) == 0 {
			return 0
		}
		start, _ := from.wall(order)
		end, _ := to.wall(order)
		return end.Sub(start)
	}

	const fewRows = 8 // more with one start are other variables, or repeats
	together := map[string][][]model.Cell{}
	for _, row := range r.rows {
		if start := startOf(row); len(together[start]) < fewRows {
			together[start] = append(together[start], row)
		}
	}
	r.dropRows("are totals of shorter intervals", func(row []model.Cell) bool {
		others := together[startOf(row)]
		if len(others) < 2 || lengthOf(row) < 23*time.Hour {
			return false
		}
		return slices.ContainsFunc(others, func(other []model.Cell) bool { return lengthOf(other) > 0 && 2*lengthOf(other) <= lengthOf(row) })
	})
}
