package snmptrap

import (
	"encoding/hex"
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"banyan/devices"
	"banyan/model"
)

// Limits of settings.
const (
	minPassword = 8  // RFC 3414, 11.2
	maxName     = 32 // maximum length of a user name: RFC 3411
	maxUsers    = 1000
)

// Driver is the trap receiver's driver.
type Driver struct {
	// Dir is the node's directory, which contains the MIB folders. If it is empty, no MIB files are
	// read.
	Dir string
}

var _ devices.Driver = Driver{}

// Schema declares the device.
func (Driver) Schema() *model.Schema { return schema }

// Open creates a device. It starts listening at its first poll.
func (d Driver) Open(s devices.Settings) (devices.Device, error) {
	listen := s["listen"].Text()
	if err := checkListen(listen); err != nil {
		return nil, err
	}
	users, err := usersOf(s)
	if err != nil {
		return nil, err
	}
	r := &receiver{communities: map[string]bool{}, anyCommunity: s["any_community"].Bool(), duplicates: newDuplicateFilter()}
	for word := range strings.SplitSeq(s["communities"].Text(), ",") {
		if word = strings.TrimSpace(word); word != "" {
			r.communities[word] = true
		}
	}
	if len(r.communities) == 0 && !r.anyCommunity && len(users) == 0 {
		return nil, devices.BadSetting("communities", "no trap would be accepted: set communities, an SNMPv3 user, or any_community=true")
	}
	if r.severities, err = severitiesOf(s["severity"].Text()); err != nil {
		return nil, err
	}
	if r.encodings, err = devices.SenderEncodingsOf(s); err != nil {
		return nil, err
	}
	id, err := hex.DecodeString(strings.TrimPrefix(s["engine_id"].Text(), "0x"))
	validLength := len(id) == 0 || len(id) >= 5 && len(id) <= 32
	if err != nil || !validLength {
		return nil, devices.BadSetting("engine_id", "it is not 5 to 32 octets as hexadecimal digits")
	}
	if len(id) == 0 {
		id = engineID(listen)
	}
	mibs := s["mibs"].Text()
	if mibs != "" && !filepath.IsLocal(mibs) {
		return nil, devices.BadSetting("mibs", "it is not the name of a folder in the node's directory")
	}
	r.engine = newEngine(id, users)
	return &device{listen: listen, receiver: r, inbox: newInbox(), folder: folder{dir: d.Dir, name: filepath.ToSlash(mibs)}}, nil
}

func checkListen(text string) error {
	host, port, err := net.SplitHostPort(text)
	if err != nil {
		return devices.BadSetting("listen", "%.100q is not HOST:PORT or :PORT, like 192.0.2.1:162 or [2001:db8::1]:162", text)
	}
	if _, err := strconv.ParseUint(port, 10, 16); err != nil {
		return devices.BadSetting("listen", "%.20q is not a port: use a whole number from 1 to 65535, or 0 for one that is free", port)
	}
	if host == "" {
		return nil
	}
	return devices.CheckHost("listen", host)
}

// usersOf returns the SNMPv3 users by name. A name can occur several times, because each agent can
// have its own passwords.
func usersOf(s devices.Settings) (map[string][]*user, error) {
	users := map[string][]*user{}
	name := s["user"].Text()
	auth := s["auth_protocol"].Text()
	priv := s["priv_protocol"].Text()
	if name != "" {
		u, setting, problem := newUser(name, auth, s["auth_password"].Text(), priv, s["priv_password"].Text())
		if problem != "" {
			return nil, devices.BadSetting(setting, "%s", problem)
		}
		users[name] = []*user{u}
	} else if auth != "none" || priv != "none" {
		return nil, devices.BadSetting("user", "the protocols need a user")
	}
	line, count := 0, len(users)
	for text := range strings.Lines(s["users"].Text()) {
		line++
		words := strings.Fields(text)
		if len(words) == 0 {
			continue
		}
		words = append(words, slices.Repeat([]string{""}, 5)...)
		u, setting, problem := newUser(words[0], words[1], words[2], words[3], words[4])
		switch {
		case words[5] != "":
			return nil, devices.BadSetting("users", "line %d has more than five words", line)
		case problem != "":
			return nil, devices.BadSetting("users", "line %d, %s: %s", line, setting, problem)
		case users[u.name] != nil && users[u.name][0].level() != u.level(): // the user with the weaker security level could impersonate the other
			return nil, devices.BadSetting("users", "line %d: there is a user of this name with another security level", line)
		case count == maxUsers:
			return nil, devices.BadSetting("users", "there are more than %d", maxUsers)
		}
		users[u.name] = append(users[u.name], u)
		count++
	}
	return users, nil
}

// newUser validates a user. On failure it returns the setting and the problem, which never includes
// a password.
func newUser(name, auth, authPassword, priv, privPassword string) (u *user, setting, problem string) {
	u = &user{name: name, authPassword: []byte(authPassword), privPassword: []byte(privPassword)}
	var known bool
	if len(name) > maxName {
		return nil, "user", "its name has more than " + strconv.Itoa(maxName) + " characters"
	}
	if u.auth, known = authProtocols[orNone(auth)]; !known {
		return nil, "auth_protocol", "use one of none, md5, sha, sha224, sha256, sha384, sha512"
	}
	if u.priv, known = privProtocols[orNone(priv)]; !known {
		return nil, "priv_protocol", "use one of none, des, aes, aes192, aes256, aes192c, aes256c"
	}
	const short = "the chosen protocol needs a password of 8 characters or more"
	switch {
	case u.priv != nil && u.auth == nil:
		return nil, "auth_protocol", "privacy needs authentication: choose a protocol for it as well"
	case u.auth != nil && len(authPassword) < minPassword:
		return nil, "auth_password", short
	case u.priv != nil && len(privPassword) < minPassword:
		return nil, "priv_password", short
	}
	return u, "", ""
}

func orNone(protocol string) string {
	if protocol == "" {
		return "none"
	}
	return strings.ToLower(protocol)
}
