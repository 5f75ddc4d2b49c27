package snmptrap

// Version numbers on the wire.
const (
	version1  = 0
	version2c = 1
	version3  = 3
)

var versionNames = map[int64]string{version1: "1", version2c: "2c", version3: "3"}

// message is a decoded SNMP message. Its slices point into the datagram.
type message struct {
	version   int64
	community []byte // SNMP v1 and v2c only
	rest      []byte // the PDU, which follows the community
	v3Header         // SNMP v3 only
}

// v3Header is the header of an SNMPv3 message: RFC 3412, section 6, and RFC 3414, section 2.4.
type v3Header struct {
	id          uint32
	flags       byte
	engine      []byte // ID of the authoritative engine
	boots, time int64
	user        []byte
	mac, salt   []byte
	scoped      []byte // the scoped PDU as a BER element, possibly encrypted
}

// Bits of v3Header.flags.
const (
	flagAuth       = 1
	flagPriv       = 2
	flagReportable = 4
)

const securityModelUser = 3

// readMessage decodes a message up to its PDU. It reads the community even from a truncated
// message, because that decides whether the datagram is stored or refused.
func readMessage(datagram []byte) (m message, err error) {
	content, _, whole := nextOf(tagSequence, datagram)
	if !whole {
		if content = afterHeader(datagram); content == nil {
			return m, errNoMessage
		}
	}
	var ok bool
	if m.version, content, ok = nextInteger(content); !ok {
		return m, errNoMessage
	}
	if versionNames[m.version] == "" {
		return m, errVersion
	}
	if m.version != version3 {
		if m.community, m.rest, ok = nextOf(tagOctets, content); !ok {
			return m, errNoMessage
		}
	}
	if !whole {
		return m, errCut
	}
	if m.version == version3 {
		return m, m.readV3Header(content)
	}
	return m, nil
}

// afterHeader returns what follows a sequence's tag and length, ignoring the length.
func afterHeader(b []byte) []byte {
	if len(b) < 2 || b[0] != tagSequence {
		return nil
	}
	at := 2
	if b[1] >= moreOctets {
		at += int(b[1] &^ moreOctets)
	}
	if at > len(b) {
		return nil
	}
	return b[at:]
}

// readV3Header decodes the part of an SNMPv3 message that follows its version.
func (s *v3Header) readV3Header(b []byte) error {
	global, b, ok := nextOf(tagSequence, b)
	if !ok {
		return errNoMessage
	}
	id, global, ok1 := nextInteger(global)
	_, global, ok2 := nextInteger(global) // msgMaxSize, which our responses never reach
	flags, global, ok3 := nextOf(tagOctets, global)
	model, _, ok4 := nextInteger(global)
	parameters, scoped, ok5 := nextOf(tagOctets, b)
	globalOK := ok1 && ok2 && ok3
	supported := ok4 && ok5 && model == securityModelUser
	valid := len(flags) == 1 && id >= 0 && id <= 1<<31-1
	if !globalOK || !supported || !valid {
		return errNoMessage
	}

	// The security parameters of the user-based model.
	s.id = uint32(id)
	s.flags = flags[0]
	s.scoped = scoped
	if parameters, _, ok = nextOf(tagSequence, parameters); !ok {
		return errNoMessage
	}
	s.engine, parameters, ok1 = nextOf(tagOctets, parameters)
	s.boots, parameters, ok2 = nextInteger(parameters)
	s.time, parameters, ok3 = nextInteger(parameters)
	s.user, parameters, ok4 = nextOf(tagOctets, parameters)
	s.mac, parameters, ok5 = nextOf(tagOctets, parameters)
	s.salt, _, ok = nextOf(tagOctets, parameters)
	engineOK := ok1 && ok2 && ok3
	credentialsOK := ok4 && ok5 && ok
	if !engineOK || !credentialsOK {
		return errNoMessage
	}
	return nil
}

// scopedPDU is a PDU with its context engine ID and context name.
type scopedPDU struct {
	engine, context []byte
	pdu             []byte // a BER element
}

// readScoped decodes a plaintext scoped PDU. Padding from decryption may follow it.
func readScoped(b []byte) (s scopedPDU, ok bool) {
	content, _, ok := nextOf(tagSequence, b)
	if !ok {
		return s, false
	}
	if s.engine, content, ok = nextOf(tagOctets, content); !ok {
		return s, false
	}
	s.context, s.pdu, ok = nextOf(tagOctets, content)
	return s, ok && len(s.pdu) > 0
}
