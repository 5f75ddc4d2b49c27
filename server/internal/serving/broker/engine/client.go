package engine

import (
	"context"
	"crypto/x509"

	"banyan/server/internal/serving/broker/sessions"
)

// Credentials are what a client presents.
type Credentials struct {
	Address                  string // HOST:PORT
	ClientID, User, Password string
	Certificate              *x509.Certificate // verified; nil if there is none
	// Browser is set if a web page has opened the connection. Any page can do that, and the browser
	// adds the user's certificate.
	Browser bool
}

// Message is an MQTT application message.
type Message struct {
	Topic   string
	Payload []byte
	// Replayed marks a retained message that a bridge sends because it has connected. It may be old.
	Replayed bool
	Dup      bool // the client may have sent it before
}

// Result is the outcome of a message that a client has published.
type Result struct {
	// Relay passes it on to subscribers, and retains it if the client has asked for that.
	Relay bool
	// Reply goes to this client alone, on the message's response topic or else on ReplyTopic.
	Reply []byte
	// Err refuses it. MQTT 3 cannot say so: unless there is a Reply, a client that waits for an
	// acknowledgement is disconnected.
	Err error
	// Final says that sending it again cannot help, so an MQTT 3 client gets its acknowledgement.
	Final bool
	// Stored holds the acknowledgement back until it has returned. An error ends the connection.
	Stored func(context.Context) error
}

// Client is the application's side of one connection. Its Rights are called concurrently, and must not
// call the Server. The other methods are called one at a time.
type Client interface {
	sessions.Rights
	// Identity names the credential and its user.
	Identity() (owner, user string)
	// Connected is called once, when an earlier connection with the same client ID has ended. The will
	// has no topic if there is none.
	Connected(will Message)
	// Publish takes a message, whose payload it may keep. acknowledged is false for QoS 0.
	Publish(ctx context.Context, m Message, acknowledged bool) Result
	// Subscribe refuses a subscription, or starts whatever the application itself sends to it.
	Subscribe(ctx context.Context, s *Subscription) error
	// Disconnected is given the will if that is due at once. It is called again if a delayed will
	// becomes due later.
	Disconnected(clean bool, will *Message)
}
