package historyfile

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"banyan/internal/invalid"
	"banyan/internal/text/lazyregexp"
	"banyan/model"
)

var (
	orderNames = map[string]string{"dmy": "day, month, year", "mdy": "month, day, year", "ymd": "year, month, day"}
	// titleZone finds a time zone that is stated in a line above the header.
	titleZone = lazyregexp.New(`(?i)(?:time ?zone|zeitzone)[\s:=;,"]+([^\s;,"]+)`)
	// headerZone finds a time zone, or the word "local", in the name of a column.
	headerZone = lazyregexp.New(`(?i)(?:^|[^\pL])((?:utc|gmt)(?: ?[-+][\d:]+)?|local|lokal|ortszeit|[cew]es?t|mes?z|[ecmp][sd]t|bst|jst|ist|(?:europe|america|asia|africa|australia)/\w+)(?:$|[^\pL])`)
)

func (r *reader) timeText(row []model.Cell) string {
	if r.clock >= 0 {
		return row[r.time].Text + " " + row[r.clock].Text
	}
	return row[r.time].Text
}

// stampOf combines the date, time-of-day and offset cells of a row. isEnd chooses within a cell that has an interval.
func (r *reader) stampOf(row []model.Cell, at moment, isEnd bool) (stamp, error) {
	date, end, isInterval := cutInterval(row[at.date].Text)
	s, ok := parseStamp(date)
	switch {
	case !ok || !isInterval || !isEnd:
	case onlyClock.MatchString(end):
		s.clock, _, ok = parseClock(normalizeText(end))
	default:
		s, ok = parseStamp(end)
	}

	if ok && at.clock >= 0 {
		text, end, isInterval := cutInterval(row[at.clock].Text)
		if isInterval && isEnd {
			text = end
		}
		dateOnly := s.clock == 0 && s.instant.IsZero()
		ok = dateOnly && text != ""
		expectsFraction := r.fractions || s.serial
		if ok && expectsFraction && dayFraction.MatchString(text) {
			fraction, _ := strconv.ParseFloat(strings.Replace(text, ",", ".", 1), 64) // it matched
			s.clock = partOfDay(fraction, text)
		} else if ok {
			s.clock, s.zone, ok = parseClock(normalizeText(text))
		}
	}
	if !ok {
		return s, invalidRow(row, "%.40q is not a time like 2026-01-02 03:04:05 (see --time-column, or leave the row out with --lines)", r.timeText(row))
	}
	if r.offset >= 0 && s.zone == "" {
		s.zone = row[r.offset].Text
	}
	return s, nil
}

// readStamps parses the time of each row.
func (r *reader) readStamps() ([]stamp, error) {
	// 0.25 can be the fraction 06:00 or the time 00:25. It is a fraction if some other cell of the
	// column can only be a fraction.
	r.fractions = r.clock >= 0 && slices.ContainsFunc(r.rows, func(row []model.Cell) bool {
		return dayFraction.MatchString(row[r.clock].Text) && !onlyClock.MatchString(row[r.clock].Text)
	})
	own := moment{r.time, r.clock}
	isEnd := r.start != noMoment && (r.At == atEnd || own != r.start)
	stamps := make([]stamp, len(r.rows))
	for i, row := range r.rows {
		var err error
		if stamps[i], err = r.edgeOf(row, own, isEnd); err != nil {
			return nil, err
		}
	}
	if r.start != noMoment {
		return stamps, nil
	}
	err := r.checkDayTotals(stamps)
	if endDaysAtMidnight(stamps) {
		r.note("00:00 after the evening of its own date is the end of that day.")
	}
	return stamps, err
}

// readTimes returns the time of each row, or zero for a row that is to be left out.
func (r *reader) readTimes() ([]time.Time, error) {
	stamps, err := r.readStamps()
	if err != nil {
		return nil, err
	}
	order, err := r.chooseOrder(stamps)
	if err != nil {
		return nil, err
	}
	r.dropTotals(order)
	if len(r.rows) < len(stamps) {
		stamps, _ = r.readStamps() // these rows were read before
	}
	if err := r.checkHeaderZone(stamps); err != nil {
		r.ask(err)
		r.Zone, r.zoneUnknown = time.UTC, true
	}

	times := make([]time.Time, len(stamps))
	later := make([]time.Time, len(stamps)) // the second instant of a time in a repeated hour
	zones := map[string]*time.Location{}
	var shortened []int
	for i, s := range stamps {
		times[i] = s.instant
		if !s.instant.IsZero() {
			continue
		}
		wall, valid := s.wall(order)
		if !valid {
			return nil, invalidRow(r.rows[i], "there is no date %.40q (see --date-order)", r.rows[i][r.time].Text)
		}
		if s.serial {
			r.note("Day numbers are a spreadsheet's, counted from " + cmp.Or(r.DateSystem, "1900") + ".")
			if r.DateSystem == "1904" {
				wall = wall.AddDate(0, 0, 1462)
			}
		}

		// An interval that ends at 03:00 can lie in either pass of the repeated hour, so its last moment is resolved.
		if s.endsInterval && s.zone == "" && len(instants(wall.Add(-1), r.Zone)) > 1 {
			wall = wall.Add(-1)
			shortened = append(shortened, i)
		}
		if times[i], later[i], err = r.resolveInstant(r.rows[i], wall, s.zone, zones); err != nil {
			return nil, err
		}
	}

	err = r.resolveRepeatedHours(times, later)
	for _, i := range shortened {
		times[i] = times[i].Add(1)
	}
	return times, err
}

// chooseOrder returns the one order of day, month and year that fits all rows.
func (r *reader) chooseOrder(stamps []stamp) (string, error) {
	orders, ambiguous := []string{"dmy", "mdy", "ymd"}, false
	if r.DateOrder != "" {
		orders = []string{r.DateOrder}
	}
	for i, s := range stamps {
		if len(s.orders) < 2 {
			continue
		}
		ambiguous = true
		if r.DateOrder == "" && s.orders[1] == defaultOrderMark {
			s.orders = s.orders[:1]
		}
		orders = slices.DeleteFunc(orders, func(order string) bool {
			_, valid := s.day(order)
			return !valid || !slices.Contains(s.orders, order)
		})
		if len(orders) == 0 {
			return "", invalidRow(r.rows[i], "%.40q is no date, or not in the order of the others (see --date-order)", r.rows[i][r.time].Text)
		}
	}
	isConverted := func(s stamp) bool {
		return slices.Equal(s.orders, []string{"ymd"}) && s.date[2] <= 12 && s.date[1] != s.date[2]
	}
	if i := slices.IndexFunc(stamps, isConverted); ambiguous && i >= 0 {
		return "", invalidRow(r.rows[i], "%.40q is written unlike other dates, so a spreadsheet may have swapped its day and month: use the original file", r.rows[i][r.time].Text)
	}

	// If several orders remain, they must all give the same dates.
	for i, s := range stamps {
		for _, other := range orders[1:] {
			a, _ := s.day(orders[0])
			if b, _ := s.day(other); len(s.orders) > 1 && !a.Equal(b) {
				r.ask(invalidRow(r.rows[i], "%.40q is ambiguous: give --date-order %s for %s, or %s for %s",
					r.rows[i][r.time].Text, orders[0], a.Format("2 January 2006"), other, b.Format("2 January 2006")))
				r.orderUnknown = true
				return orders[0], nil
			}
		}
	}
	if ambiguous {
		r.note("Dates are " + orderNames[orders[0]] + ".")
	}
	return orders[0], nil
}

// checkHeaderZone takes the zone that the header or a title line states, for times that have none. It returns
// an error if neither that nor --zone gives one, or if they differ.
func (r *reader) checkHeaderZone(stamps []stamp) error {
	column := max(r.time, r.clock)
	m := headerZone.FindStringSubmatch(r.table.Header[r.time].Text + " " + r.table.Header[column].Text)
	if m == nil && normalizeName(r.table.Header[column].Text) == "localtime" {
		m = []string{"", "local"}
	}
	where := "the column " + r.quotedName(column)
	line := r.table.Header[0].Line
	for _, title := range r.titles {
		if stated := titleZone.FindStringSubmatch(strings.Join(textsOf(title), ";")); m == nil && stated != nil {
			m, where, line = stated, "the file", title[0].Line
		}
	}
	zoneless := slices.IndexFunc(stamps, func(s stamp) bool { return s.zone == "" && s.instant.IsZero() })
	if zoneless < 0 {
		return nil
	}

	if m == nil && r.Zone == nil {
		row := r.rows[zoneless]
		return invalidRow(row, "%.40q has no time zone: give --zone, like Europe/Berlin, +01:00 or UTC", r.timeText(row))
	} else if m == nil {
		return nil
	}

	switch stated := exactZone(m[1]); {
	case stated == nil && r.Zone == nil:
		return invalid.Input("", "line %d: %s is not in UTC: give --zone, like Europe/Berlin or +01:00", line, where)
	case stated == nil:
	case r.Zone == nil:
		r.Zone = stated
	case !haveSameClocks(stated, r.Zone):
		return invalid.Input("", "line %d: %s is in %s, and --zone is %s: leave it out", line, where, stated, r.Zone)
	}
	return nil
}

// exactZone returns the zone that a file states, or nil for an abbreviation or a word such as "local".
func exactZone(name string) *time.Location {
	if strings.EqualFold(name, "utc") || strings.EqualFold(name, "gmt") {
		return time.UTC
	}
	if zone, err := ParseZone(name); err == nil && strings.ContainsAny(name, "+-/") {
		return zone
	}
	return nil
}

func haveSameClocks(a, b *time.Location) bool {
	noon := func(month time.Month, zone *time.Location) int64 {
		return time.Date(time.Now().Year(), month, 1, 12, 0, 0, 0, zone).Unix()
	}
	return noon(time.January, a) == noon(time.January, b) && noon(time.July, a) == noon(time.July, b)
}

// instants returns the instants at which the clocks of a zone show the time wall. There is usually
// one, but none or two around a daylight saving change.
func instants(wall time.Time, zone *time.Location) (found []time.Time) {
	for _, near := range []time.Duration{-24 * time.Hour, 24 * time.Hour} {
		_, offset := wall.Add(near).In(zone).Zone()
		t := wall.Add(-time.Duration(offset) * time.Second).In(zone)
		if _, actual := t.Zone(); actual == offset && !slices.ContainsFunc(found, t.Equal) {
			found = append(found, t)
		}
	}
	return found
}

// resolveInstant converts a wall-clock time to an instant. second is set if the time occurs twice.
// named is the zone that the row states, if any, and zones caches the parsed zones.
func (r *reader) resolveInstant(row []model.Cell, wall time.Time, named string, zones map[string]*time.Location) (first, second time.Time, err error) {
	zone, abbreviation := cmp.Or(r.Zone, time.UTC), ""
	switch lower := strings.ToLower(named); {
	case named == "":
		r.note("Times without a zone are in " + zone.String() + ".")
	case lower == "z" || lower == "utc" || lower == "gmt":
		zone = time.UTC
	case strings.ContainsAny(named, "+-/"):
		if zones[named] == nil {
			if zones[named], err = ParseZone(named); err != nil {
				return first, second, invalidRow(row, "%.40q is not a time zone", named)
			}
		}
		zone = zones[named]
	default:
		abbreviation = cmp.Or(map[string]string{"mez": "CET", "mesz": "CEST"}[lower], strings.ToUpper(named))
	}
	found := instants(wall, zone)
	if abbreviation != "" {
		if found = slices.DeleteFunc(found, func(t time.Time) bool { return t.Format("MST") != abbreviation }); len(found) == 0 {
			return first, second, invalidRow(row, "%s is not what %s has at %.40q: give the --zone that the abbreviation belongs to", abbreviation, zone, r.timeText(row))
		}
	}
	switch {
	case len(found) > 0:
		return found[0], append(found, time.Time{})[1], nil
	case row[r.value].Text == "": // a sheet that lists all hours of every day has an empty row for the skipped hour
		return first, second, nil
	case wall.Equal(wall.Truncate(24*time.Hour)) && !strings.Contains(r.timeText(row), ":"): // a date whose midnight is skipped, so that the day begins at 01:00
		return r.resolveInstant(row, wall.Add(time.Hour), named, zones)
	}
	return first, second, invalidRow(row, "%.40q does not exist in %s, where the clocks went forward. If the file ignores summer time, give its offset, like --zone %s",
		r.timeText(row), zone, wall.Add(-24*time.Hour).In(zone).Format("-07:00"))
}

// resolveRepeatedHours chooses between the two instants of each time in an hour that repeats when
// daylight saving ends. It decides by the order of the rows if it can, and else by --repeated-hour.
func (r *reader) resolveRepeatedHours(times, later []time.Time) error {
	hours := map[int64][]int{} // the rows of each repeated hour, by the Unix time of the clock change
	var changes []int64
	for i := range times {
		if !later[i].IsZero() {
			change, _ := later[i].ZoneBounds()
			if hours[change.Unix()] = append(hours[change.Unix()], i); len(hours[change.Unix()]) == 1 {
				changes = append(changes, change.Unix())
			}
		}
	}
	for _, change := range changes {
		rows := hours[change]
		second, settled := rowsAfterChange(times, rows)
		if !settled && r.RepeatedHour == "" {
			return invalidRow(r.rows[rows[0]], "%.40q occurs twice in %s, where the clocks went back, and the order of the rows does not tell which is meant: "+
				"give --repeated-hour first (summer time), second, or both if each such time is listed twice", r.timeText(r.rows[rows[0]]), times[rows[0]].Location())
		}
		seen := map[int64]bool{}
		for _, i := range rows {
			chosenAsSecond := r.RepeatedHour == "second" || r.RepeatedHour == "both" && seen[times[i].UnixNano()]
			if !settled && chosenAsSecond {
				second = append(second, i)
			}
			seen[times[i].UnixNano()] = true
		}
		r.note(fmt.Sprintf("In the repeated hour of %s, %d rows are before the change of the clocks and %d after it.", times[rows[0]].Format(time.DateOnly), len(rows)-len(second), len(second)))
		for _, i := range second {
			times[i] = later[i]
		}
	}
	return nil
}

// rowsAfterChange returns the rows of a repeated hour that come after the clock change. It succeeds
// only if the file is sorted around them, oldest or newest first, and their times jump back
// exactly once.
func rowsAfterChange(times []time.Time, rows []int) (second []int, settled bool) {
	from, to := rows[0], rows[len(rows)-1]
	if to-from+1 != len(rows) {
		return nil, false
	}
	fits := 0
	for _, direction := range []int{1, -1} {
		orderedBefore := from == 0 || times[from].Compare(times[from-1]) == direction
		orderedAfter := to+1 == len(times) || times[to+1].Compare(times[to]) == direction
		if !orderedBefore || !orderedAfter {
			continue
		}
		var jumps []int
		for i := from + 1; i <= to; i++ {
			if step := times[i].Compare(times[i-1]); step == -direction || step == 0 && len(rows) == 2 {
				jumps = append(jumps, i-from)
			}
		}
		if len(jumps) == 1 {
			fits, second = fits+1, rows[jumps[0]:]
			if direction < 0 {
				second = rows[:jumps[0]]
			}
		}
	}
	if fits != 1 {
		return nil, false
	}
	return second, true
}
