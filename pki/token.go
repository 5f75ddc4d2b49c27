package pki

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"strconv"
	"strings"
	"time"
	"unicode"

	"banyan/model"
)

// Limits of an invitation.
const (
	TokenLifetime       = 15 * time.Minute
	MaxTokenLifetime    = 30 * 24 * time.Hour
	MaxReusableLifetime = 2 * 365 * 24 * time.Hour
	MaxAddresses        = 8
	maxAddressBytes     = 255
	maxTokenText        = 4 << 10
	maxSeconds          = 1 << 38 // the latest time allowed in a document: the year 10680
)

// Token is the part of an invitation that the joining node needs. The rest, such as the link's name
// and grants, stays with the inviter. Its secret is redacted however it is printed or logged;
// Reveal returns the text that users pass on.
type Token struct {
	Addresses []string     // the inviter's addresses, as for CheckAddress; 1 to MaxAddresses
	Node      model.NodeID // the inviter's ID, which its root must match
	Secret    Secret
	Expires   time.Time // whole seconds
	Inviter   Role      // the inviter's role in the link
	JoinDials bool      // the joining node dials the link's connections, rather than the inviter
	// Recovery marks a token for downloading the backup that this node stores for another, rather
	// than for joining. Inviter is then this node's role in their link.
	Recovery bool
	// Again marks a token that renews an existing link: each end pins the other's current root, and
	// the one that dials gains the other's addresses.
	Again bool
	Asks  Asks // what a joining provider is asked to grant
}

// NewToken returns t with a new secret. A zero expiry means TokenLifetime from now.
func NewToken(t Token, now time.Time) (Token, error) {
	if t.Expires.IsZero() {
		t.Expires = now.Add(TokenLifetime)
	}
	return newToken(t, now, MaxTokenLifetime)
}

// NewReusableToken returns a token for many probes, which dial the inviter and provide to it. Only the
// inviter knows that it is reusable, so probes of any release can redeem it, unless it has asks.
func NewReusableToken(inviter model.NodeID, addresses []string, asks Asks, now time.Time, lifetime time.Duration) (Token, error) {
	return newToken(Token{Addresses: addresses, Node: inviter, Expires: now.Add(lifetime), Inviter: RoleConsumer, JoinDials: true, Asks: asks}, now, MaxReusableLifetime)
}

func newToken(t Token, now time.Time, maxLifetime time.Duration) (Token, error) {
	t.Expires = t.Expires.UTC().Truncate(time.Second)
	t.Secret = newSecret()
	if lifetime := t.Expires.Sub(now); lifetime <= 0 || lifetime > maxLifetime {
		return Token{}, model.Errorf(model.KindInvalid, "an invitation cannot be valid for %s: use more than zero and at most %s", lifetime, maxLifetime)
	}
	if err := t.check(); err != nil {
		return Token{}, err
	}
	return t, nil
}

func (t Token) check() error {
	if len(t.Addresses) == 0 || len(t.Addresses) > MaxAddresses {
		return model.Errorf(model.KindInvalid, "an invitation has 1 to %d addresses, not %d", MaxAddresses, len(t.Addresses))
	}
	for _, address := range t.Addresses {
		if err := CheckAddress(address); err != nil {
			return err
		}
	}
	knownRole := t.Inviter == RoleConsumer || t.Inviter == RoleProvider
	if t.Node.IsZero() || !knownRole || t.Secret.bytes == nil {
		return model.Errorf(model.KindInvalid, "an invitation names its node, a role and a secret")
	}
	if t.Asks != (Asks{}) && t.Inviter != RoleConsumer {
		return model.Errorf(model.KindInvalid, "only a consumer's invitation can ask for grants")
	}
	return t.Asks.Check()
}

// A token's text is the prefix followed, in base64url, by: the length of the rest (2 bytes), flags,
// expiry in seconds (8), node ID (32), secret (16), the number of addresses, each address with a
// length prefix, any asks, and the first 4 bytes of the SHA-256 of everything before. The checksum catches
// copying mistakes. It need not stop forgery, because an altered token simply fails to join.
const (
	tokenPrefix   = "banyan1."
	tokenFixed    = 2 + 1 + 8 + 32 + SecretBytes + 1
	tokenChecksum = 4

	flagProvider  = 1
	flagJoinDials = 2
	flagRecovery  = 4
	flagAgain     = 8
	flagAsks      = 16
)

// Reveal returns the token's text, including the secret, to give to the joining node.
func (t Token) Reveal() string {
	raw := make([]byte, 2, 256)
	var flags byte
	if t.Inviter == RoleProvider {
		flags |= flagProvider
	}
	if t.JoinDials {
		flags |= flagJoinDials
	}
	if t.Recovery {
		flags |= flagRecovery
	}
	if t.Again {
		flags |= flagAgain
	}
	if t.Asks != (Asks{}) {
		flags |= flagAsks
	}
	raw = append(raw, flags)
	raw = binary.BigEndian.AppendUint64(raw, uint64(t.Expires.Unix()))
	raw = append(raw, t.Node[:]...)
	raw = append(raw, t.Secret.Reveal()...)
	raw = append(raw, byte(len(t.Addresses)))
	for _, address := range t.Addresses {
		raw = append(append(raw, byte(len(address))), address...)
	}
	if flags&flagAsks != 0 {
		raw = t.Asks.appendTo(raw)
	}
	binary.BigEndian.PutUint16(raw, uint16(len(raw)-2+tokenChecksum))
	sum := sha256.Sum256(raw)
	return tokenPrefix + base64.RawURLEncoding.EncodeToString(append(raw, sum[:tokenChecksum]...))
}

// ParseToken parses a pasted token. It ignores white space anywhere in it, which mail programs may
// insert. Errors say what is wrong, but never include the token.
func ParseToken(text string) (Token, error) {
	if len(text) > maxTokenText {
		return Token{}, badToken("this is too long for a token")
	}
	text = strings.Join(strings.FieldsFunc(text, unicode.IsSpace), "")
	encoded, ok := strings.CutPrefix(text, tokenPrefix)
	switch {
	case !ok && isOtherVersion(text):
		return Token{}, &model.Error{Kind: model.KindUnsupported, Op: "join", Detail: "the token is of a version that this program does not know",
			Remedy: "bring both nodes to the same version, and make a new invitation"}
	case !ok && (text == "" || strings.HasPrefix(tokenPrefix, text)):
		return Token{}, badToken("the token is cut off: nothing follows its prefix")
	case !ok:
		return Token{}, badToken("this is not a token: a token begins with " + tokenPrefix)
	}
	if strings.Trim(encoded, base64Characters) != "" {
		return Token{}, badToken("the token was altered: it contains an invalid character")
	}
	raw, err := base64.RawURLEncoding.Strict().DecodeString(encoded)
	if err != nil { // decode as much as possible, to detect truncation
		raw, _ = base64.RawURLEncoding.DecodeString(encoded)
	}
	if len(raw) < 2 || len(raw)-2 < int(binary.BigEndian.Uint16(raw)) {
		return Token{}, badToken("the token is cut off: a part of it is missing")
	}
	if len(raw)-2 > int(binary.BigEndian.Uint16(raw)) {
		return Token{}, badToken("the token was altered: something follows its end")
	}
	body := raw[:max(0, len(raw)-tokenChecksum)]
	sum := sha256.Sum256(raw[:max(0, len(raw)-tokenChecksum)])
	if err != nil || string(raw[len(body):]) != string(sum[:tokenChecksum]) {
		return Token{}, badToken("the token was altered: its checksum does not match")
	}
	return parseBody(body)
}

const base64Characters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"

func isOtherVersion(text string) bool {
	version, ok := strings.CutPrefix(text, "banyan")
	version, _, dotted := strings.Cut(version, ".")
	_, err := strconv.ParseUint(version, 10, 16)
	return ok && dotted && err == nil
}

func badToken(detail string) error {
	return &model.Error{Kind: model.KindInvalid, Op: "join", Detail: detail, Remedy: "copy the whole token again, or ask for a new invitation"}
}

// parseBody parses a token whose checksum is valid. A failure means that NewToken did not create
// it.
func parseBody(body []byte) (Token, error) {
	malformed := badToken("the token is malformed")
	if len(body) < tokenFixed {
		return Token{}, malformed
	}
	flags := body[2]
	seconds := int64(binary.BigEndian.Uint64(body[3:]))
	if flags&^(flagProvider|flagJoinDials|flagRecovery|flagAgain|flagAsks) != 0 || seconds < 0 || seconds > maxSeconds {
		return Token{}, malformed
	}
	t := Token{Expires: time.Unix(seconds, 0).UTC(), Inviter: RoleConsumer, JoinDials: flags&flagJoinDials != 0, Recovery: flags&flagRecovery != 0, Again: flags&flagAgain != 0,
		Secret: secretOf([SecretBytes]byte(body[43:]))}
	if flags&flagProvider != 0 {
		t.Inviter = RoleProvider
	}
	copy(t.Node[:], body[11:])
	count, rest := int(body[tokenFixed-1]), body[tokenFixed:]
	for range count {
		if len(rest) == 0 || len(rest) <= int(rest[0]) {
			return Token{}, malformed
		}
		t.Addresses = append(t.Addresses, string(rest[1:1+rest[0]]))
		rest = rest[1+int(rest[0]):]
	}
	complete := len(rest) == 0
	if flags&flagAsks != 0 {
		t.Asks, complete = parseAsks(rest)
	}
	if !complete || t.check() != nil {
		return Token{}, malformed
	}
	return t, nil
}

// CheckExpiry refuses a token that has expired by this node's clock. The inviter checks again by
// its own.
func (t Token) CheckExpiry(now time.Time) error {
	if now.Before(t.Expires) {
		return nil
	}
	what := "invitation"
	if t.Recovery {
		what = "recovery token"
	}
	return Refuse(InvitationExpired, fmt.Sprintf("the "+what+" expired at %s, and the clock of this node says %s", date(t.Expires), date(now)))
}

// String describes the token without its secret.
func (t Token) String() string {
	if t.Recovery {
		return fmt.Sprintf("recovery token of node %s until %s at %s, secret %s", t.Node.Short(), date(t.Expires), strings.Join(t.Addresses, ", "), redacted)
	}
	return fmt.Sprintf("invitation of node %s until %s at %s, secret %s", t.Node.Short(), date(t.Expires), strings.Join(t.Addresses, ", "), redacted)
}

// Format prints String for every verb.
func (t Token) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, t.String()) }

// MarshalJSON encodes String, so that only Reveal can expose a token.
func (t Token) MarshalJSON() ([]byte, error) { return json.Marshal(t.String()) }

// MarshalText returns String.
func (t Token) MarshalText() ([]byte, error) { return []byte(t.String()), nil }

// LogValue returns String.
func (t Token) LogValue() slog.Value { return slog.StringValue(t.String()) }
