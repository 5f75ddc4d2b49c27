package secrettext

import (
	"net/url"
	"slices"
	"strings"
)

// scanURLs finds the secrets of URLs that have no name: before the host, in the path, and in another URL
// that is encoded in a parameter.
func (s *scanner) scanURLs() {
	s.each("://", func(at int) int {
		start := at + len("://")
		path := s.until(start, endsWord+"/?#")
		host := start + strings.LastIndexByte(s.text[start:path], '@') + 1
		if host > start {
			s.userInfo(start, host-1)
		}
		query := s.until(path, endsWord+"?#,)]>")
		s.scanPath(strings.ToLower(s.text[host:path]), path, query)
		return query
	})

	s.each("=", func(at int) int {
		end := s.until(at+1, endsQuery+"=")
		if value := s.text[at+1 : end]; !s.decoded && strings.Contains(value, "%") {
			decoded, _ := url.QueryUnescape(value) // an invalid one gives no text
			if inner := (scanner{text: decoded, decoded: true}); len(inner.scan()) > 0 {
				s.add(at+1, end)
			}
		}
		return end
	})
}

// userInfo notes the password of USER:PASSWORD, or a token that stands for the user.
func (s *scanner) userInfo(start, end int) {
	user, _, hasPassword := strings.Cut(s.text[start:end], ":")
	if len(user) >= minHookToken && looksGenerated(user) {
		s.add(start, start+len(user))
	}
	if hasPassword {
		s.add(start+len(user)+1, end)
	}
}

// minHookToken is the length from which a part of any URL can be a token, if it has no name.
const minHookToken = 16

// scanPath finds the tokens in the path of a webhook, or of a URL that a job reports to.
func (s *scanner) scanPath(host string, start, end int) {
	inHook := strings.Contains(host, "hook") || host == "hc-ping.com"
	for start < end {
		start++
		segment, _, _ := strings.Cut(s.text[start:end], "/")
		next := start + len(segment)
		bot, _, hasColon := strings.Cut(segment, ":")
		mayBeToken := s.isHook() || inHook && len(segment) >= minHookToken
		switch {
		case hasColon && len(bot) > 3 && strings.TrimRight(bot, "0123456789") == "bot": // Telegram
			s.add(start+len(bot)+1, next)
		case s.isHook() && host == "ntfy.sh": // the topic is all that protects it
			s.add(start, next)
		case mayBeToken && looksGenerated(segment):
			s.add(start, next)
		}
		inHook = inHook || slices.Contains(hookSegments, strings.ToLower(segment))
		start = next
	}
}

var hookSegments = strings.Fields("hook hooks webhook webhooks webhookb2 incomingwebhook ping push heartbeat")

// addressSchemes are followed by USER@HOST without two slashes.
var addressSchemes = strings.Fields("mailto sip sips xmpp acct")

// scanLogins finds USER:PASSWORD@HOST without a scheme, as in the data source names of MySQL.
func (s *scanner) scanLogins() {
	s.each("@", func(at int) int {
		start := s.back(at, func(c byte) bool { return !isOneOf(c, endsWord+"@/=,[{(") })
		user, _, hasPassword := strings.Cut(s.text[start:at], ":")
		isUser := user != "" && !isDigit(user[0]) && s.skip(start, isNameByte) == start+len(user)
		isHost := isAlphanumeric(s.byteAt(at+1)) && !strings.HasPrefix(s.text[at:], "@sha256:")
		isLogin := isUser && hasPassword && isHost
		if isLogin && s.byteAt(start-1) != '/' && !slices.Contains(addressSchemes, user) {
			s.add(start+len(user)+1, at)
		}
		return at
	})
}
