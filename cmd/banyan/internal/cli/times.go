package cli

import (
	"fmt"
	"time"

	"banyan/internal/text/dialect"
	"banyan/model"

	"github.com/spf13/cobra"
)

// InstantOrAgo converts a flag that is a timestamp or an age to a timestamp. Empty stays empty.
func InstantOrAgo(flag, text string, now time.Time) (string, error) {
	if text == "" {
		return "", nil
	}
	if ago, err := ParseDays(text); err == nil {
		return model.TimeOf(now.Add(-ago)).String(), nil
	}
	if _, err := model.ParseTime(text); err != nil {
		return "", fmt.Errorf("--%s: %q is neither a timestamp like 2026-01-02T15:04:05Z nor a duration like 2h or 7d", flag, text)
	}
	return text, nil
}

// PastTime turns a flag that is a duration ago, a date or a time into RFC 3339.
func PastTime(cmd *cobra.Command, flag, text string) (string, error) {
	if text == "" {
		return "", nil
	}
	if ago, err := model.ParseDuration(text); err == nil && ago >= 0 {
		return model.TimeOf(time.Now().Add(-ago)).String(), nil
	}
	if t, ok := dialect.ParseTime(text, time.Local); ok {
		return time.Unix(0, int64(t)).UTC().Format(time.RFC3339Nano), nil // Std would take 1970 for no time
	}
	return "", Usagef(cmd, "--%s %q: write a duration like 1h or 7d, or a time like 2026-01-02T03:04:05Z", flag, text)
}

// ParseDays reads a duration that may use days.
func ParseDays(text string) (time.Duration, error) { return model.ParseDuration(text) }

// WholeSeconds drops the fraction of a timestamp. Other text is returned unchanged.
func WholeSeconds(instant string) string {
	at, err := model.ParseTime(instant)
	if err != nil || at == 0 {
		return instant
	}
	return at.Std().UTC().Format(time.RFC3339)
}

// AgeOf is the age of a timestamp, or 0 if it is empty or malformed.
func AgeOf(instant string) time.Duration {
	at, err := model.ParseTime(instant)
	if err != nil || at == 0 {
		return 0
	}
	return time.Since(at.Std())
}
