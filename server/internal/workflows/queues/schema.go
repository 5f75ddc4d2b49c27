package queues

import (
	"time"

	"banyan/model"
	"banyan/server/internal/core/runas"
	"banyan/server/internal/workflows/queues/fifo"
	"banyan/tree"
)

// Kind is the kind of a queue's context.
const Kind = "queue"

// Limits.
const (
	maxBodyBytes    = 256 << 10
	maxDedupIDBytes = 128
	maxReasonBytes  = 500
	maxBatch        = 1000
	maxDelay        = 366 * 24 * time.Hour
	maxWait         = 20 * time.Second
	minReservation  = 100 * time.Millisecond
	maxReservation  = 12 * time.Hour
)

// Settings.
const (
	settingReserveTimeout  = "reserve_timeout"
	settingMaxAttempts     = "max_attempts"
	settingOrdered         = "ordered"
	settingDedupWindow     = "dedup_window"
	settingMaxMessages     = "max_messages"
	settingMaxBytes        = "max_bytes"
	settingPushURL         = "push_url"
	settingPushContentType = "push_content_type"
	settingPushHeaders     = "push_headers"
	settingPushSigningKey  = "push_signing_key"
	settingPushCA          = "push_ca"
	settingPushTimeout     = "push_timeout"
)

// Functions.
const (
	functionPut     = "put"
	functionTake    = "take"
	functionAck     = "ack"
	functionRelease = "release"
	functionExtend  = "extend"
	functionPeek    = "peek"
	functionRedrive = "redrive"
	functionPurge   = "purge"
)

// destination is a setting that decides where messages go or who can read them on the way.
func destination(name string, secret bool, description string) model.Setting {
	return model.Setting{Name: name, Means: model.HoldsAddress, Type: model.TypeString, Right: model.RightAdminister, Secret: secret, Description: description}
}

func optional(name string, t model.Type, description string) model.Field {
	return model.Field{Name: name, Type: t, Optional: true, Description: description}
}

// confidential keeps a field out of the audit log and the list of queued requests.
func confidential(f model.Field) model.Field {
	f.Secret = true
	return f
}

var (
	receiptField = model.Field{Name: "receipt", Type: model.TypeString, Description: "From take; up to 1000, separated by commas."}
	timeoutField = optional("timeout", model.TypeDuration, "How long the reservation lasts from now, 100ms to 12h. The default is reserve_timeout.")
	stateField   = optional("state", model.TypeString, "Only ready, delayed, reserved or dead messages.")
	idField      = optional("id", model.TypeInt64, "Only this message.")
	countResult  = []model.Field{{Name: "count", Type: model.TypeInt64, Description: "How many messages were affected."}}
)

// Only put has an effect that a request ID must guard. The other functions count as idempotent, which
// keeps their results out of the stored requests. Messages that a repeated take reserves become ready
// again when the reservation expires.
var schema = model.Schema{
	Kind: Kind, Description: "A durable first-in, first-out queue of text messages.",
	Traits: model.Traits{
		Status: model.ByServiceState, Sends: model.SendsData, Stops: "the messages in it are deleted",
		Tenants: model.Refused, Displays: model.ShowsAll, Undo: model.Allowed, Quoting: []string{"detail"}, Watches: true, Addressed: true,
	},
	Form: model.Form{
		{Setting: "max_attempts", Basic: true},
		{Setting: "ordered", Basic: true},
		{Setting: "push_url", Basic: true},
		{Setting: "reserve_timeout", Min: "100ms", Max: "12h"},
		{Setting: "dedup_window", Min: "1s", Max: "168h"},
		{Setting: "max_bytes", Unit: "bytes"},
		{Setting: "push_headers", Syntax: model.SyntaxLines},
		{Setting: "push_ca", Syntax: model.SyntaxLines},
	},
	Settings: append([]model.Setting{
		model.Option(settingReserveTimeout, model.Plain, model.Duration(30*time.Second), "How long a taken message stays reserved before it is delivered again, 100ms to 12h."),
		model.Option(settingMaxAttempts, model.Plain, model.Int64(10), "After this many failed deliveries a message becomes a dead letter. 0 is unlimited."),
		model.Option(settingOrdered, model.Plain, model.Bool(false), "If true, no message is delivered while an earlier one is reserved or delayed."),
		model.Option(settingDedupWindow, model.Plain, model.Duration(10*time.Minute), "How long a deduplication ID is remembered, 1s to 168h."),
		model.Option(settingMaxMessages, model.Plain, model.Int64(100_000), "Puts are refused beyond this many messages, including dead letters. At most 1,000,000."),
		model.Option(settingMaxBytes, model.Plain, model.Int64(256<<20), "Puts are refused beyond this size of all bodies. At most 4 GiB.").In("B"),
		destination(settingPushURL, false, "If set, each message is posted to this http:// or https:// address. Everyone who may view the queue can read the address."),
		model.Option(settingPushContentType, model.Plain, model.String("text/plain; charset=utf-8"), "The Content-Type of pushed messages."),
		destination(settingPushHeaders, true, "Further headers, such as Authorization, one Name: value a line."),
		destination(settingPushSigningKey, true, "Signs each push with HMAC-SHA256, as the Standard Webhooks specification describes."),
		destination(settingPushCA, false, "Certificates to trust instead of the system's, as PEM."),
		model.Option(settingPushTimeout, model.Plain, model.Duration(10*time.Second), "How long one push may take, 100ms to 5m."),
	}, runas.Settings...),
	// In the order of queue.variableValues.
	Variables: []model.Variable{
		{Name: "depth", Type: model.TypeInt64, Description: "Messages that are ready, delayed or reserved."},
		{Name: "ready", Type: model.TypeInt64, Description: "Messages that wait for a consumer."},
		{Name: "delayed", Type: model.TypeInt64, Description: "Messages whose delay has not passed."},
		{Name: "reserved", Type: model.TypeInt64, Description: "Messages that are taken and not yet acknowledged."},
		{Name: "dead", Type: model.TypeInt64, Description: "Dead letters."},
		{Name: "bytes", Type: model.TypeInt64, Unit: "B", Description: "The size of all bodies, including dead letters."},
		{Name: "oldest_age", Type: model.TypeInt64, Unit: "s", Description: "How long the first message has waited, not counting the delay it was put with."},
		{Name: "put_total", Type: model.TypeInt64, Description: "Messages put since the queue was created."},
		{Name: "acked_total", Type: model.TypeInt64, Description: "Messages acknowledged or pushed since the queue was created."},
		{Name: "state", Type: model.TypeString, Description: "ok, or failing if messages cannot be stored or pushed."},
		{Name: "detail", Type: model.TypeString, Description: "Why it is failing."},
	},
	Functions: []model.Function{
		{Name: functionPut, Right: model.RightOperate, Description: "Appends a message, or a batch as a whole, and returns once it is on disk.",
			Parameters: []model.Field{
				confidential(optional("body", model.TypeString, "The message: text of at most 256 KiB.")),
				optional("dedup_id", model.TypeString, "A put that repeats this ID within dedup_window stores nothing."),
				optional("delay", model.TypeDuration, "How long before it can be taken. In a batch, the default for each row."),
				confidential(optional("messages", model.TypeTable, "Instead of body: up to 1000 rows with the column body, and optionally dedup_id and delay.")),
			},
			Results: []model.Field{
				{Name: "id", Type: model.TypeInt64, Description: "The ID of the first message."},
				{Name: "ids", Type: model.TypeString, Description: "The IDs of all messages, separated by commas."},
				{Name: "duplicates", Type: model.TypeInt64, Description: "How many were not stored because of their dedup_id."},
			}},
		{Name: functionTake, Right: model.RightOperate, Idempotent: true, Description: "Reserves the first ready messages. They return unless they are acknowledged in time.",
			Parameters: []model.Field{
				optional("count", model.TypeInt64, "The maximum number of messages, 1 to 1000, by default 1."), timeoutField,
				optional("wait", model.TypeDuration, "How long to wait if none is ready, at most 20s."),
			},
			Results: []model.Field{confidential(model.Field{Name: "messages", Type: model.TypeTable, Description: "No rows if none is ready."})}},
		{Name: functionAck, Right: model.RightOperate, Idempotent: true, Description: "Deletes messages that were processed.",
			Parameters: []model.Field{receiptField}, Results: countResult},
		{Name: functionRelease, Right: model.RightOperate, Idempotent: true, Description: "Returns messages that were not processed to the queue.",
			Parameters: []model.Field{
				receiptField, optional("delay", model.TypeDuration, "How long before they can be taken again."),
				confidential(optional("reason", model.TypeString, "What went wrong; peek shows the first 500 bytes.")),
				optional("dead", model.TypeBool, "Makes them dead letters at once."),
			}, Results: countResult},
		{Name: functionExtend, Right: model.RightOperate, Idempotent: true, Description: "Renews reservations.",
			Parameters: []model.Field{receiptField, timeoutField}, Results: countResult},
		{Name: functionPeek, Right: model.RightOperate, Idempotent: true, Description: "Lists messages in order, without reserving them.",
			Parameters: []model.Field{
				optional("count", model.TypeInt64, "The maximum number of messages, 1 to 1000, by default 20."), stateField,
				optional("after", model.TypeInt64, "Only messages with a higher ID, to get the next page."),
			},
			Results: []model.Field{
				confidential(model.Field{Name: "messages", Type: model.TypeTable, Description: "The messages."}),
				{Name: "more", Type: model.TypeBool, Description: "Whether further messages follow."},
			}},
		{Name: functionRedrive, Right: model.RightOperate, Description: "Makes dead letters ready again.",
			Parameters: []model.Field{idField}, Results: countResult},
		{Name: functionPurge, Right: model.RightConfigure, Description: "Deletes messages; by default all, including dead letters.",
			Parameters: []model.Field{stateField, idField}, Results: countResult},
	},
}

// unaudited are the functions that carry messages. Their calls are traffic, like events, and would
// push everything else out of the audit log. Refusals are still recorded.
var unaudited = map[string]bool{
	functionPut: true, functionTake: true, functionAck: true, functionRelease: true, functionExtend: true, functionPeek: true,
}

func optionsOf(c *tree.Context) fifo.Options {
	return fifo.Options{
		MaxMessages: c.SettingNamed(settingMaxMessages).Int64(), MaxBytes: c.SettingNamed(settingMaxBytes).Int64(),
		MaxAttempts: c.SettingNamed(settingMaxAttempts).Int64(), DedupWindow: c.SettingNamed(settingDedupWindow).Duration(),
		Ordered: c.SettingNamed(settingOrdered).Bool(),
	}
}

func checkRange[T int64 | time.Duration](name string, value, low, high T) error {
	if value < low || value > high {
		return model.Errorf(model.KindInvalid, "%s must be from %v to %v, not %v", name, low, high, value)
	}
	return nil
}
