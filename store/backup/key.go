package backup

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"strings"

	"banyan/model"

	"filippo.io/age"
)

// Key is a recovery key, which decrypts the backups made for its recipient. It is an age identity
// (X25519), so the age program can decrypt them too. Printing or logging it shows a placeholder;
// Reveal returns the secret.
type Key struct{ identity func() *age.X25519Identity }

// NewKey generates a recovery key.
func NewKey() (Key, error) {
	identity, err := age.GenerateX25519Identity()
	if err != nil {
		return Key{}, model.Errorf(model.KindInternal, "cannot generate a recovery key: %w", err)
	}
	return keyOf(identity), nil
}

func keyOf(identity *age.X25519Identity) Key {
	return Key{func() *age.X25519Identity { return identity }}
}

const keyPrefix = "AGE-SECRET-KEY-1"

// ParseKey parses a recovery key: alone, or in a file with comments as age-keygen writes it. Errors
// never quote it.
func ParseKey(text string) (Key, error) {
	var found string
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		if found != "" {
			return Key{}, badKey("there is more than one line of it")
		}
		found = line
	}

	switch {
	case found == "":
		return Key{}, badKey("it is empty")
	case strings.HasPrefix(found, "age1"):
		return Key{}, badKey("it is the recipient, which everybody may know")
	case !strings.HasPrefix(strings.ToUpper(found), keyPrefix):
		return Key{}, badKey("one begins with " + keyPrefix)
	}
	identity, err := age.ParseX25519Identity(strings.ToUpper(found))
	if err != nil {
		return Key{}, badKey("it was altered or is cut off")
	}
	return keyOf(identity), nil
}

func badKey(detail string) error {
	return &model.Error{
		Kind: model.KindInvalid, Detail: "this is no recovery key: " + detail,
		Remedy: "give the key that `banyan init` or `banyan recovery renew` printed",
	}
}

// IsZero reports whether there is no key.
func (k Key) IsZero() bool { return k.identity == nil }

// Recipient is the public half, to which backups are encrypted.
func (k Key) Recipient() string { return k.identity().Recipient().String() }

// Reveal returns the secret text, for the user to store away from the node.
func (k Key) Reveal() string { return k.identity().String() }

const redacted = "[recovery key]"

// Format prints a placeholder for every verb.
func (Key) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, redacted) }

// String returns a placeholder.
func (Key) String() string { return redacted }

// MarshalJSON returns a placeholder.
func (Key) MarshalJSON() ([]byte, error) { return json.Marshal(redacted) }

// MarshalText returns a placeholder.
func (Key) MarshalText() ([]byte, error) { return []byte(redacted), nil }

// LogValue returns a placeholder.
func (Key) LogValue() slog.Value { return slog.StringValue(redacted) }

// CheckRecipient checks that text is the public half of a recovery key.
func CheckRecipient(text string) error {
	if _, err := age.ParseX25519Recipient(text); err != nil {
		return &model.Error{
			Kind: model.KindInvalid, Detail: "this is not the recipient of a recovery key: one begins with age1 and has 62 characters",
			Remedy: "`banyan recovery renew` draws a key and sets its recipient",
		}
	}
	return nil
}

// A challenge is a random number encrypted to a recipient. Its prefix keeps anyone from having
// other data decrypted by presenting it as a challenge. The answer covers the number and both node
// IDs, so it cannot be relayed to another node.
const (
	challengePrefix = "banyan recovery challenge 1\n"
	answerPrefix    = "banyan recovery answer 1\n"
	// MaxChallenge is the maximum size of an encrypted challenge, in bytes.
	MaxChallenge = 4 << 10
)

// Challenge is a single-use question that only the holder of a recovery key can answer.
type Challenge struct {
	Sealed []byte // the encrypted question
	answer []byte
}

// NewChallenge makes a challenge from asker to asked, whose ID is proven by its certificate.
func NewChallenge(recipient string, asker, asked model.NodeID) (Challenge, error) {
	var number [32]byte
	_, _ = rand.Read(number[:]) // it never fails
	encrypted, err := encryptBytes(recipient, append([]byte(challengePrefix), number[:]...))
	return Challenge{encrypted, answerOf(number[:], asker, asked)}, err
}

// Matches reports, in constant time, whether an answer is correct.
func (c Challenge) Matches(answer []byte) bool {
	return len(c.answer) > 0 && hmac.Equal(c.answer, answer)
}

// Answer answers a challenge from asker to asked.
func (k Key) Answer(encrypted []byte, asker, asked model.NodeID) ([]byte, error) {
	if len(encrypted) > MaxChallenge {
		return nil, model.Errorf(model.KindInvalid, "a challenge has %d bytes at most", MaxChallenge)
	}
	opened, err := age.Decrypt(strings.NewReader(string(encrypted)), k.identity())
	if err != nil {
		return nil, wrongKey(err)
	}
	plain, err := io.ReadAll(io.LimitReader(opened, MaxChallenge))
	number, hasPrefix := strings.CutPrefix(string(plain), challengePrefix)
	if err != nil || !hasPrefix || len(number) != sha256.Size {
		return nil, model.Errorf(model.KindCorrupt, "the other node sent an invalid challenge")
	}
	return answerOf([]byte(number), asker, asked), nil
}

func answerOf(number []byte, asker, asked model.NodeID) []byte {
	mac := hmac.New(sha256.New, number)
	mac.Write([]byte(answerPrefix))
	mac.Write(asker[:])
	mac.Write(asked[:])
	return mac.Sum(nil)
}

func encryptBytes(recipient string, plain []byte) ([]byte, error) {
	to, err := age.ParseX25519Recipient(recipient)
	if err != nil {
		return nil, CheckRecipient(recipient)
	}
	var encrypted strings.Builder
	w, err := age.Encrypt(&encrypted, to)
	if err == nil {
		_, err = w.Write(plain)
	}
	if err == nil {
		err = w.Close()
	}
	return []byte(encrypted.String()), err
}

// wrongKey is the error for a key that cannot decrypt something.
func wrongKey(cause error) error {
	return &model.Error{
		Kind: model.KindDenied, Detail: "the recovery key does not open this backup", Err: hiddenCause{cause},
		Remedy: "give the key that was printed when the node was made, or when its key was renewed before this backup was made",
	}
}

// hiddenCause wraps a cause and hides its text.
type hiddenCause struct{ error }

func (hiddenCause) Error() string   { return "" }
func (q hiddenCause) Unwrap() error { return q.error }
