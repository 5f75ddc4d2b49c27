package tcp

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"

	"banyan/devices"
)

const startTLSProtocols = "smtp, imap, pop3, ftp, ldap or postgres"

// upgrades holds, for each protocol, the exchange after which the TLS handshake begins.
var upgrades = map[string]func(*upgrade) error{
	"smtp": func(u *upgrade) error { // RFC 3207
		return u.dialogue(step{"", "220"}, step{"EHLO " + u.addressLiteral(), "250"}, step{"STARTTLS", "220"})
	},
	"imap":     func(u *upgrade) error { return u.dialogue(step{"", "* OK"}, step{"A STARTTLS", "A OK"}) }, // RFC 2595
	"pop3":     func(u *upgrade) error { return u.dialogue(step{"", "+OK"}, step{"STLS", "+OK"}) },         // RFC 2595
	"ftp":      func(u *upgrade) error { return u.dialogue(step{"", "220"}, step{"AUTH TLS", "234"}) },     // RFC 4217
	"ldap":     (*upgrade).ldap,
	"postgres": (*upgrade).postgres,
}

// upgrade is the unencrypted start of a connection. What it has buffered is dropped afterwards, so
// that nothing unencrypted counts as the response.
type upgrade struct {
	conn net.Conn
	in   *bufio.Reader
}

// startTLS asks the server to begin TLS.
func (c *conversation) startTLS(conn net.Conn) error {
	limited := &io.LimitedReader{R: conn, N: maxText}
	err := upgrades[c.options.startTLS](&upgrade{conn, bufio.NewReader(limited)})
	switch what := "STARTTLS with " + c.options.endpoint.String(); {
	case err == nil:
		return nil
	case limited.N == 0:
		return fmt.Errorf("%s: the server did not agree within %d bytes", what, maxText)
	default:
		return devices.NetworkError(what, err)
	}
}

// step is a command, which is empty for the greeting, and how its reply must begin.
type step struct{ command, want string }

func (u *upgrade) dialogue(steps ...step) error {
	for _, s := range steps {
		if s.command != "" {
			if _, err := io.WriteString(u.conn, s.command+"\r\n"); err != nil {
				return err
			}
		}

		reply, err := u.reply(s)
		if err != nil {
			return err
		}
		if !strings.HasPrefix(strings.ToUpper(reply), s.want) {
			return fmt.Errorf("the server answered %.100q instead of %s", reply, s.want)
		}
	}
	return nil
}

// reply returns the last line of a reply.
func (u *upgrade) reply(to step) (string, error) {
	for continued := false; ; {
		line, err := u.in.ReadString('\n')
		if err != nil {
			return "", err
		}

		line = strings.TrimRight(line, "\r\n")
		switch first, _, _ := strings.Cut(line, " "); {
		case strings.HasPrefix(line, to.want+"-"):
			continued = true

		// FTP allows any text within a reply of several lines.
		case continued && first != to.want:

		// IMAP may send untagged data before it answers.
		case to.command != "" && first == "*":
		default:
			return line, nil
		}
	}
}

// addressLiteral names this end as in RFC 5321, 4.1.3. Strict servers refuse a name that does not resolve.
func (u *upgrade) addressLiteral() string {
	host, _, _ := net.SplitHostPort(u.conn.LocalAddr().String())
	host, _, _ = strings.Cut(host, "%")
	if strings.Contains(host, ":") {
		host = "IPv6:" + host
	}
	return "[" + host + "]"
}

// postgres sends an SSLRequest.
func (u *upgrade) postgres() error {
	const length, code = 8, 80877103
	if err := binary.Write(u.conn, binary.BigEndian, []uint32{length, code}); err != nil {
		return err
	}
	answer, err := u.in.ReadByte()
	if err == nil && answer != 'S' {
		return errors.New("the server does not offer TLS")
	}
	return err
}

// ldap sends the extended request of RFC 4511, 4.14.
func (u *upgrade) ldap() error {
	const sequence, integer, extendedResponse, enumerated = 0x30, 0x02, 0x78, 0x0a
	if _, err := io.WriteString(u.conn, "\x30\x1d\x02\x01\x01\x77\x18\x80\x16"+"1.3.6.1.4.1.1466.20037"); err != nil {
		return err
	}

	message, err := readElement(u.in, sequence)
	if err != nil {
		return err
	}
	if _, err := readElement(message, integer); err != nil {
		return err
	}
	response, err := readElement(message, extendedResponse)
	if err != nil {
		return err
	}
	result, err := readElement(response, enumerated)
	if err != nil {
		return err
	}

	code, err := result.ReadByte()
	if err == nil && code != 0 {
		return fmt.Errorf("the server refused with the LDAP result %d", code)
	}
	return err
}

var errNotLDAP = errors.New("the answer is not LDAP")

// readElement returns the content of a BER element. encoding/asn1 would refuse the padded lengths
// that Active Directory writes.
func readElement(from io.Reader, tag byte) (*strings.Reader, error) {
	const longForm = 0x80
	var head [2]byte
	if _, err := io.ReadFull(from, head[:]); err != nil {
		return nil, err
	}
	if head[0] != tag || head[1] > longForm+4 {
		return nil, errNotLDAP
	}

	length := int64(head[1])
	if length >= longForm {
		var digits [4]byte
		if _, err := io.ReadFull(from, digits[4-(length-longForm):]); err != nil {
			return nil, err
		}
		length = int64(binary.BigEndian.Uint32(digits[:]))
	}

	var content strings.Builder
	_, err := io.CopyN(&content, from, length)
	return strings.NewReader(content.String()), err
}
