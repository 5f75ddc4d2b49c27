package pricing

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"banyan/internal/invalid"

	"github.com/shopspring/decimal"
	"golang.org/x/text/currency"
)

// The settings of a price list.
const (
	SettingCurrency = "currency"
	SettingFee      = "fee"
	SettingPrices   = "prices"
)

// Units that are not physical ones. Plain is that of a counter without a unit.
const (
	Device = "device"
	Probe  = "probe"
	User   = "user"
	Plain  = "unit"
)

const maxEntries = 200

var (
	currencyCode = regexp.MustCompile(`^[A-Z]{3}$`)
	entry        = regexp.MustCompile(`(?i)^(\S*?\d)(?: ?([a-z]{3}))??(?:(?: per | ?/ ?)([^\s,]{1,40}))?(?: from (\S+))?(?: (?:until|to) (\S+))?$`)

	ambiguousNumber = regexp.MustCompile(`^(-?[1-9]\d{0,2})[.,](\d{3})$`)
	withPoint       = regexp.MustCompile(`^-?(\d{1,12}|[1-9]\d{0,2}(,\d{3}){1,3})(\.\d{1,12})?$`)
	withComma       = regexp.MustCompile(`^-?(\d{1,12}|[1-9]\d{0,2}(\.\d{3}){1,3})(,\d{1,12})?$`)
)

// Parse reads the settings of a price list. An error names the setting.
func Parse(code, fee, prices string) (*List, error) {
	l := &List{Currency: strings.ToUpper(strings.TrimSpace(code)), Places: 2}
	if !currencyCode.MatchString(l.Currency) {
		return nil, invalid.Setting(SettingCurrency, "use a code of three letters, like EUR or USD", "%.20q is not a currency", code)
	}
	if known, err := currency.ParseISO(l.Currency); err == nil {
		places, _ := currency.Standard.Rounding(known)
		l.Places = int32(places)
	}

	var err error
	if l.Fees, err = l.parseEntries(SettingFee, fee); err != nil {
		return nil, err
	}
	if l.Prices, err = l.parseEntries(SettingPrices, prices); err != nil {
		return nil, err
	}
	if len(l.Fees)+len(l.Prices) == 0 {
		return nil, invalid.Setting(SettingPrices, "write one like 0.30 per kWh", "the list has neither a price nor a fee")
	}
	return l, nil
}

func (l *List) parseEntries(setting, text string) (all Prices, err error) {
	for line := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ';' || r == '\n' }) {
		if line = strings.Join(strings.Fields(line), " "); line == "" {
			continue
		}
		p, err := l.parseEntry(setting, line)
		if err != nil {
			return nil, err
		}
		if slices.ContainsFunc(all, func(other Price) bool { return other.From == p.From && sameQuantity(other.Unit, p.Unit) }) {
			return nil, invalid.Setting(setting, "give the later one its first day, like from 2027-01-16", "%.80q begins on the same day as another price of the same thing", line)
		}
		if all = append(all, p); len(all) > maxEntries {
			return nil, invalid.Setting(setting, "remove old ones", "at most %d entries are allowed", maxEntries)
		}
	}
	return all, nil
}

func (l *List) parseEntry(setting, line string) (p Price, err error) {
	example := "0.30 per kWh; 0.32 per kWh from 2027-01-16"
	if setting == SettingFee {
		example = "12.50; 14 from 2027-01-01"
	}
	remedy := "write it like " + example
	parts := entry.FindStringSubmatch(line)
	if parts == nil {
		return p, invalid.Setting(setting, remedy, "%.80q is not a price", line)
	}

	p.Unit = parts[3]
	if word := strings.TrimSuffix(strings.ToLower(p.Unit), "s"); slices.Contains([]string{Device, Probe, User, Plain, "month"}, word) {
		p.Unit = word
	}
	switch {
	case parts[2] != "" && !strings.EqualFold(parts[2], l.Currency):
		return p, invalid.Setting(setting, remedy, "%.80q is not in the list's currency, %s", line, l.Currency)
	case setting == SettingFee && p.Unit != "" && p.Unit != "month":
		return p, invalid.Setting(setting, remedy, "%.80q is not a fee for a month", line)
	case setting == SettingFee:
		p.Unit = ""
	case p.Unit == "month":
		return p, invalid.Setting(setting, "put it in the setting fee", "%.80q is a fixed fee", line)
	case p.Unit == "":
		return p, invalid.Setting(setting, remedy, "%.80q names no unit", line)
	}

	if p.Value, err = parseNumber(setting, parts[1]); err != nil {
		return p, err
	}
	if p.From, err = parseDay(setting, parts[4]); err != nil {
		return p, err
	}
	if p.Until, err = parseDay(setting, parts[5]); err != nil {
		return p, err
	}
	if p.Until != "" && p.Until < p.From {
		return p, invalid.Setting(setting, "exchange the dates", "%.80q ends before it begins", line)
	}
	return p, nil
}

// parseNumber reads a number with a decimal point or comma, unless that could separate thousands.
func parseNumber(setting, text string) (decimal.Decimal, error) {
	if parts := ambiguousNumber.FindStringSubmatch(text); parts != nil {
		return decimal.Decimal{}, invalid.Setting(setting, "write "+parts[1]+parts[2]+" or "+parts[1]+"."+parts[2]+"0",
			"%s is ambiguous: the separator can mark thousands or decimals", text)
	}
	switch {
	case withPoint.MatchString(text):
		return decimal.NewFromString(strings.ReplaceAll(text, ",", ""))
	case withComma.MatchString(text):
		return decimal.NewFromString(strings.NewReplacer(".", "", ",", ".").Replace(text))
	}
	return decimal.Decimal{}, invalid.Setting(setting, "write it like 0.30 or 0,30, without a currency sign", "%.40q is not a number", text)
}

// parseDay reads a date, unless its day and month could be exchanged.
func parseDay(setting, text string) (string, error) {
	var days []string
	for _, layout := range []string{"2006-1-2", "2006/1/2", "2.1.2006", "2/1/2006", "1/2/2006", "2-1-2006", "1-2-2006"} {
		if t, err := time.Parse(layout, text); err == nil {
			days = append(days, t.Format(time.DateOnly))
		}
	}
	switch days = slices.Compact(days); {
	case text == "":
		return "", nil
	case len(days) == 0:
		return "", invalid.Setting(setting, "write it like 2027-01-16", "%.40q is not a date", text)
	case len(days) > 1:
		return "", invalid.Setting(setting, "write "+strings.Join(days, " or "), "%s is ambiguous: the day or the month can come first", text)
	}
	return days[0], nil
}
