package bacnet

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"banyan/internal/bacnet/wire"
	"banyan/model"
)

// dayNames are in the order of a weekly schedule.
var dayNames = func() (names [7]string) {
	for i := range names {
		names[i] = strings.ToLower(time.Weekday((i + 1) % 7).String())
	}
	return names
}()

const (
	noEntries   = "none"
	nullEntry   = "default"
	clockLayout = "15:04:05.99"
)

// week is a weekly schedule. Each day has times, each followed by its value.
type week [len(dayNames)]wire.List

func weekOf(days wire.List) (w week, ok bool) {
	if len(days) != len(w) {
		return w, false
	}
	for i, day := range days {
		if day.Class != wire.Constructed || len(day.List)%2 != 0 {
			return w, false
		}
		w[i] = day.List
	}
	return w, true
}

// daysUnlike returns the days on which two weeks differ.
func (w *week) daysUnlike(other *week) (days []int) {
	for i := range w {
		if dayText(w[i]) != dayText(other[i]) {
			days = append(days, i)
		}
	}
	return days
}

// text formats the given days.
func (w *week) text(days []int) string {
	var texts []string
	for _, i := range days {
		texts = append(texts, dayNames[i]+" "+dayText(w[i]))
	}
	return strings.Join(texts, "; ")
}

// revision returns a hash of the entries. BACnet has no revision counter for a schedule.
func (w *week) revision() string {
	sum := sha256.Sum256([]byte(w.text(w.daysUnlike(&week{}))))
	return hex.EncodeToString(sum[:8])
}

// byTime returns a day's entries in order, which devices need not keep.
func byTime(day wire.List) []wire.List {
	return slices.SortedStableFunc(slices.Chunk(day, 2), func(a, b wire.List) int { return bytes.Compare(a[0].Data, b[0].Data) })
}

// dayText is like "06:00=21,18:00=default".
func dayText(day wire.List) string {
	var texts []string
	for _, entry := range byTime(day) {
		at, value := entry[0].String(), entry[1].String()
		if since, ok := entry[0].TimeOfDay(); ok {
			at = strings.TrimSuffix(time.Time{}.Add(since).Format(clockLayout), ":00")
		}
		if entry[1].Is(wire.TagNull) {
			value = nullEntry
		}
		texts = append(texts, at+"="+value)
	}
	return cmp.Or(strings.Join(texts, ","), noEntries)
}

// parseDay is the inverse of dayText.
func parseDay(text string, parseValue func(string) (wire.Element, error)) (day wire.List, err error) {
	if text == noEntries {
		return nil, nil
	}

	taken := map[string]bool{}
	for entry := range strings.SplitSeq(text, ",") {
		clock, word, paired := strings.Cut(entry, "=")
		at, isTime := parseClock(strings.TrimSpace(clock))
		switch {
		case !paired || !isTime:
			return nil, fmt.Errorf("%.40q is not a time from 00:00 to 23:59:59 with a value", entry)
		case taken[string(at.Data)]:
			return nil, fmt.Errorf("it has two entries at %s", at)
		}
		taken[string(at.Data)] = true

		value := wire.Null()
		if word = strings.TrimSpace(word); word != nullEntry {
			if value, err = parseValue(word); err != nil {
				return nil, err
			}
		}
		day = append(day, at, value)
	}
	return slices.Concat(byTime(day)...), nil
}

func parseClock(text string) (wire.Element, bool) {
	if strings.Count(text, ":") == 1 {
		text += ":00"
	}
	at, err := time.Parse(clockLayout, text)
	return wire.DateTime(at)[1], err == nil && at.Nanosecond()%1e7 == 0
}

// scheduleTypes names the data types of the schedules that can be changed.
var scheduleTypes = map[byte]string{
	wire.TagBool: "boolean", wire.TagEnum: "enumerated", wire.TagUnsigned: "unsigned",
	wire.TagSigned: "signed", wire.TagReal: "real", wire.TagDouble: "double",
}

// parseAs reads a value of one of those types.
func parseAs(tag byte, text string) (wire.Element, bool) {
	on, isSwitch := model.ParseBool(text)
	unsigned, notUnsigned := strconv.ParseUint(text, 10, 32)
	signed, notSigned := strconv.ParseInt(text, 10, 32)
	number, notNumber := strconv.ParseFloat(text, 64)
	switch {
	case tag == wire.TagBool:
		return wire.Bool(on), isSwitch
	case tag == wire.TagEnum && isSwitch:
		return wire.Enum(model.Bool(on).Bits()), true
	case tag == wire.TagEnum:
		return wire.Enum(unsigned), notUnsigned == nil
	case tag == wire.TagUnsigned:
		return wire.Unsigned(unsigned), notUnsigned == nil
	case tag == wire.TagSigned:
		return wire.Signed(signed), notSigned == nil
	}

	analog := description{objectType: &objectType{value: model.TypeFloat64, tag: tag}}
	e, err := analog.elementOf(model.Float64(number))
	return e, notNumber == nil && err == nil
}
