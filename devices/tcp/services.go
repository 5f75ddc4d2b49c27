package tcp

import (
	"maps"
	"slices"

	"banyan/devices"
	"banyan/model"
)

// The healthy greetings. Nothing is sent in reply, so a server logs no more than for a bare connection.
const (
	greeting220  = `^220[ -]` // SMTP and FTP
	greetingSSH  = `(?m)^SSH-`
	greetingPOP3 = `^\+OK`
	greetingIMAP = `^\* (OK|PREAUTH)`
)

// services holds, by well-known port, the settings that tell a working server from one that only
// accepts connections.
var services = map[uint16]devices.Settings{
	21: greets(greeting220), 990: greetsInTLS(greeting220),
	22: greets(greetingSSH),
	25: greets(greeting220), 587: greets(greeting220), 465: greetsInTLS(greeting220),
	110: greets(greetingPOP3), 995: greetsInTLS(greetingPOP3),
	143: greets(greetingIMAP), 993: greetsInTLS(greetingIMAP),

	// Redis answers a plain PING even when it is out of memory, but refuses to queue it in a transaction.
	6379: {"send": model.String("MULTI\nPING\nEXEC\nQUIT\n"), "expect": model.String("+PONG")},
}

func greets(pattern string) devices.Settings {
	return devices.Settings{"expect_pattern": model.String(pattern)}
}

func greetsInTLS(pattern string) devices.Settings {
	return devices.Settings{"expect_pattern": model.String(pattern), "tls": model.Bool(true)}
}

// ServiceSettings returns the settings that check the usual service on a port. It returns nil if there
// is none, or if the user has given a setting that decides what is sent or expected.
func ServiceSettings[V any](port uint16, given map[string]V) devices.Settings {
	for name := range given {
		if slices.Contains([]string{"wanted", "tls", "starttls", "send", "expect", "expect_pattern", "read_banner"}, name) {
			return nil
		}
	}
	return maps.Clone(services[port])
}
