package secrettext

import (
	"path"
	"slices"
	"strings"
)

// scanLongOptions finds --NAME VALUE. Among arguments, the value may be on the next line.
func (s *scanner) scanLongOptions() {
	s.each("--", func(at int) int {
		end := s.skip(at, isNameByte)
		p := pair{judge(s.text[at:end]), true, at}
		start, stops := s.skip(end, isBlank), endsWord
		if s.Setting == settingArguments && s.byteAt(at-1) == '\n' {
			start, stops = s.skip(end, isSpace), endsLine
		}
		if p.evidence == ordinary || start == end || s.byteAt(start) == '-' {
			return end
		}

		if closing, ok := s.quoted(start); ok && stops == endsWord {
			return s.take(p, start+1, closing)
		}
		return s.take(p, start, s.until(start, stops))
	})
}

// secretOptions has the short options that take a secret, for those programs of the Monitoring Plugins
// which have one, or which use one of usualOptions for a text that is none.
var secretOptions = map[string]string{
	"check_breeze": "C", "check_curl": "ab", "check_disk_smb": "p", "check_hpjd": "C", "check_http": "ab",
	"check_ifoperstatus": "CAX", "check_ifstatus": "CAX", "check_ldap": "P", "check_ldaps": "P", "check_mysql": "p",
	"check_mysql_query": "p", "check_nt": "s", "check_pgsql": "p", "check_radius": "p", "check_smtp": "P", "check_snmp": "CAX",

	"check_by_ssh": "", "check_dig": "", "check_disk": "", "check_nagios": "", "check_procs": "", "check_ssh": "",
}

// usualOptions are those with which other plugins commonly take a password or an SNMP community.
const usualOptions = "pPCAXx"

// isSecretOption reports whether a short option's value is a secret.
func (s *scanner) isSecretOption(letter byte, value string) bool {
	if letters, known := secretOptions[path.Base(s.Program)]; known {
		return isOneOf(letter, letters)
	}

	isNumbers := strings.Trim(value, "0123456789.,:%") == ""
	if isNumbers || isSwitch(value) || isOneOf(value[0], "/-") {
		return false
	}
	_, password, _ := strings.Cut(value, ":")
	isLogin := isOneOf(letter, "au") && strings.Trim(password, "0123456789") != "" && password[0] != '/'
	return isLogin || isOneOf(letter, usualOptions)
}

// scanShortOptions finds -pVALUE, and -p with its value on the next line.
func (s *scanner) scanShortOptions() {
	s.each("-", func(at int) int {
		letter := s.byteAt(at + 1)
		if s.byteAt(at-1) != '\n' || !isAlphanumeric(letter) {
			return s.until(at, endsLine)
		}

		start := s.skip(at+2, isSpace)
		end := s.until(start, endsLine)
		if start < end && s.isSecretOption(letter, s.text[start:end]) {
			s.add(start, end)
			return end
		}
		return at
	})

	// check_oracle takes --cache or --tablespace, and then SID USER PASSWORD.
	lines := strings.SplitN(s.text, "\n", 5)
	takesLogin := lines[0] == "--cache" || lines[0] == "--tablespace"
	if takesLogin && len(lines) > 3 {
		start := len(strings.Join(lines[:3], "\n")) + 1
		s.add(start, start+len(lines[3]))
	}
}

// databasePlugins are plugins of Zabbix agent 2 whose item keys have the password as their third parameter.
var databasePlugins = []string{"mongodb", "mysql", "oracle", "pgsql"}

// scanItemKeys finds the password in a key such as pgsql.ping[URI,USER,PASSWORD]. Keys of the same names
// that scripts provide have a port in place of the user, and other parameters.
func (s *scanner) scanItemKeys() {
	s.each("[", func(at int) int {
		plugin, _, isKey := strings.Cut(s.text[s.back(at, isNameByte):at], ".")
		if !isKey || !slices.Contains(databasePlugins, plugin) {
			return at
		}

		end := s.until(at, "]\n")
		parameters := strings.SplitN(s.text[at+1:end], ",", 4)
		if len(parameters) > 2 && strings.Trim(parameters[1], endsWord+"0123456789") != "" {
			start := s.skip(at+len(strings.Join(parameters[:2], ","))+2, func(c byte) bool { return isOneOf(c, ` "'\`) })
			s.add(start, s.until(start, "\"'\\,]\n"))
		}
		return end
	})
}
