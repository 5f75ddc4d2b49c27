package senderalerts

import (
	"net"
	"strings"

	"banyan/model"
	"banyan/server/internal/core/senders"
	"banyan/tree"
)

const (
	kindBroker = "mqtt-broker"
	kindTraps  = "snmptrap"
)

// counter is a variable of a device that counts data which it has lost.
type counter struct {
	variable    string
	cause, hint string
	detail      string // a variable that completes the cause; optional
}

const hintFormat = "Correct the sender, or the device's format or profile."

var (
	overrun     = counter{"lost_by_kernel", "datagrams arrive faster than they can be stored", "Send less, use TCP where the device has it, or raise net.core.rmem_max.", ""}
	unstored    = counter{"lost", "it could not be stored", "Run banyan doctor, and check the disk and the quota of events.", ""}
	unreadable  = counter{"refused", "", hintFormat, "last_refused_message"}
	quarantined = counter{"quarantined", "records cannot be decoded, and are quarantined", hintFormat + " The device's events show the records.", ""}
	expired     = counter{"lost", "the broker deletes records before they are read", "Raise the broker's retention, or add consumers to the group.", ""}
)

// counters lists the loss counters of each kind that takes data from senders without tokens. It
// omits refused connections and datagrams, which any client could cause.
var counters = map[string][]counter{
	"syslog": {overrun, unstored, {"expired_certificates", "a sender's certificate has expired", "Renew the sender's certificate.", ""}},
	"flows":  {overrun, unstored},
	"kafka":  {quarantined, expired},
	"nats":   {quarantined, expired},
	"amqp":   {unreadable},
	"mqtt": {
		unreadable, {"left_out", "max_topics is reached, or Sparkplug metrics have unsupported types", "Raise max_topics, or subscribe to fewer topics.", ""},
	},
	"logfile":  {{"lost", "files are truncated or deleted before they are read", "Rotate them by renaming, and compress them later.", ""}},
	kindTraps:  {overrun, unstored, {"refused", "", "Give the sender and the receiver the same community or user.", "last_refused"}},
	kindBroker: {{"unreadable", "", hintFormat, "last_unreadable"}},
}

// watched has the last value of each counter of a device. It belongs to the goroutine of run.
type watched map[string]int64

func (s *service) observe(changed []tree.Context, removed []tree.Tombstone) {
	for _, gone := range removed {
		s.devices.Delete(gone.ID)
		s.agents.Delete(gone.ID)
	}
	for i := range changed {
		switch c := &changed[i]; {
		case counters[c.Schema.Kind] != nil:
			s.devices.LoadOrStore(c.ID, watched{})
		case c.Schema.Kind == "snmp":
			s.agents.Store(c.ID, hostOf(c))
		}
	}
}

// countAtDevices notes each increase of a counter as a loss of its device.
func (s *service) countAtDevices() {
	for id, last := range s.devices.Range {
		if device, there := s.lookUp(id.(model.ContextID)); there { //nolint:forcetypeassert // nothing else is stored
			s.countAt(&device, last.(watched)) //nolint:forcetypeassert // nothing else is stored
		}
	}
}

func (s *service) countAt(device *tree.Context, last watched) {
	for _, c := range counters[device.Schema.Kind] {
		count := s.value(device.Path, c.variable)
		if count.IsNone() {
			continue
		}

		grew := count.Int64() > last[c.variable]
		last[c.variable] = count.Int64()
		if detail := s.value(device.Path, c.detail).Text(); grew && s.isFromKnownSender(device, detail) {
			s.Senders.Note(device.ID, senders.Outcome{To: device.Path, Cause: c.cause + detail, Hint: c.hint, Partial: true})
		}
	}
}

// isFromKnownSender reports whether a device's loss can be attributed to a configured sender,
// rather than to any client.
func (s *service) isFromKnownSender(device *tree.Context, detail string) bool {
	switch kind := device.Schema.Kind; {
	case kind == kindBroker:
		return device.SettingNamed("anonymous_user").Text() == ""
	case kind == kindTraps && detail != "":
		host, _, _ := strings.Cut(detail, ": ")
		return s.pollsAgentAt(host)
	default:
		return true
	}
}

// pollsAgentAt reports whether the node has an SNMP device with an IP address.
func (s *service) pollsAgentAt(host string) (found bool) {
	s.agents.Range(func(_, address any) bool {
		found = address == host
		return !found
	})
	return found
}

func hostOf(device *tree.Context) string {
	address := device.SettingNamed("address").Text()
	if host, _, err := net.SplitHostPort(address); err == nil {
		return host
	}
	return address
}

// value returns a variable's value if it is good.
func (s *service) value(path model.Path, variable string) model.Value {
	if r, there := s.Tree.Read(model.Address{Path: path, Name: variable}); there && r.Sample.Quality == model.QualityGood {
		return r.Sample.Value
	}
	return model.Value{}
}
