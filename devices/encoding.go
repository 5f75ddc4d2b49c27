package devices

import (
	"net/netip"
	"slices"
	"strings"

	"banyan/internal/text/charset"
	"banyan/model"
)

// EncodingSetting is the setting of every driver that reads text in an encoding that its protocol
// leaves open.
var EncodingSetting = model.Option("encoding", model.Plain, model.String("utf-8"),
	"Character encoding of the texts that it reads, like windows-1252, windows-1251, shift_jis or gbk. A byte order mark overrides it.")

// EncodingControl describes EncodingSetting.
var EncodingControl = model.Control{
	Setting: EncodingSetting.Name, Choices: []string{"utf-8", "windows-1252", "windows-1250", "windows-1251", "shift_jis", "gbk"}, Open: true,
}

// EncodingOf reads EncodingSetting.
func EncodingOf(s Settings) (charset.Encoding, error) {
	e, err := charset.Named(s[EncodingSetting.Name].Text())
	if err != nil {
		return e, BadSetting(EncodingSetting.Name, "%v", err)
	}
	return e, nil
}

// SenderEncodingsSetting is the setting of a receiver whose senders differ in their encodings.
var SenderEncodingsSetting = model.Option("sender_encodings", model.Plain, model.String(""),
	"Up to 100 exceptions to encoding, by IP address, network or host name, like \"192.0.2.7=gbk, 10.1.0.0/16=windows-1251\". The first match counts.")

const maxSenderEncodings = 100

// SenderEncodings has the encodings of a receiver's senders. The zero value is UTF-8 for all.
type SenderEncodings struct {
	others     charset.Encoding
	exceptions []senderEncoding
}

type senderEncoding struct {
	host     string
	network  netip.Prefix // invalid for a host name
	encoding charset.Encoding
}

// SenderEncodingsOf reads EncodingSetting and SenderEncodingsSetting.
func SenderEncodingsOf(s Settings) (all SenderEncodings, err error) {
	setting := SenderEncodingsSetting.Name
	for _, entry := range strings.FieldsFunc(s[setting].Text(), func(r rune) bool { return r == ',' || r == '\n' }) {
		host, name, _ := strings.Cut(entry, "=")
		one := senderEncoding{host: strings.TrimSpace(host)}
		one.network, err = netip.ParsePrefix(one.host)
		isBadNetwork := err != nil && strings.Contains(host, "/")
		if address, err := netip.ParseAddr(one.host); err == nil {
			one.network = netip.PrefixFrom(address, address.BitLen())
		}

		switch {
		case strings.TrimSpace(entry) == "":
			continue
		case one.host == "" || strings.TrimSpace(name) == "" || isBadNetwork:
			return all, BadSetting(setting, "%.80q is not a sender with its encoding, like 192.0.2.7=gbk", entry)
		case len(all.exceptions) == maxSenderEncodings:
			return all, BadSetting(setting, "more than %d senders are given: name their network instead", maxSenderEncodings)
		}
		if one.encoding, err = charset.Named(name); err != nil {
			return all, BadSetting(setting, "%v", err)
		}
		all.exceptions = append(all.exceptions, one)
	}

	all.others, err = EncodingOf(s)
	return all, err
}

// Of returns the encoding of a message that names a source and came from an IP address. They differ
// behind a relay, and either can match.
func (s *SenderEncodings) Of(source, from string) charset.Encoding {
	if len(s.exceptions) == 0 {
		return s.others
	}

	var named netip.Addr
	if strings.IndexAny(source, "0123456789") == 0 || strings.Contains(source, ":") { // a failed parse allocates
		named, _ = netip.ParseAddr(source)
	}
	peer, _ := netip.ParseAddr(from) // no network contains an invalid address
	for _, e := range s.exceptions {
		if e.network.Contains(peer.WithZone("")) || e.network.Contains(named) || strings.EqualFold(e.host, source) {
			return e.encoding
		}
	}
	return s.others
}

// HasUTF16 reports whether some sender is said to use UTF-16.
func (s *SenderEncodings) HasUTF16() bool {
	isUTF16 := func(e senderEncoding) bool { return strings.HasPrefix(e.encoding.Name(), "utf-16") }
	return isUTF16(senderEncoding{encoding: s.others}) || slices.ContainsFunc(s.exceptions, isUTF16)
}

// EncodingWatcher is a Publisher that raises an alert if a device keeps getting text that it cannot decode.
type EncodingWatcher interface {
	// Undecodable takes the origin of such a text, such as a host, a file or a variable. It is empty for the device itself.
	Undecodable(sender string)
}

// ReportUndecodable is EncodingWatcher.Undecodable for a device's own publisher. It does nothing for
// one that does not watch.
func ReportUndecodable(to EventRecorder, sender string) {
	if w, ok := to.(EncodingWatcher); ok {
		w.Undecodable(sender)
	}
}

func (g *guardedPublisher) Undecodable(sender string) {
	g.guard.run(func() { ReportUndecodable(g.to, sender) })
}

// QualityUndecodable is the quality of a text in which U+FFFD stands for bytes that are not valid in
// its encoding.
var QualityUndecodable = model.Quality{Level: model.Uncertain, Reason: model.ReasonRange}
