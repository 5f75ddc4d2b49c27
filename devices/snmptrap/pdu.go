package snmptrap

import (
	"bytes"
	"errors"
)

// Why a datagram cannot be decoded.
var (
	errNoMessage = errors.New("it is not an SNMP message")
	errCut       = errors.New("it is truncated")
	errVersion   = errors.New("it has an unknown version")
	errPDU       = errors.New("its PDU is malformed")
	errVarbinds  = errors.New("its variables are malformed")
	errNoTrap    = errors.New("it has no trap OID")
)

// Encoded OIDs of the objects that describe the trap itself: RFC 3418 and RFC 2576.
var (
	oidUptime     = encodeOID([]uint32{1, 3, 6, 1, 2, 1, 1, 3, 0})
	oidTrap       = encodeOID([]uint32{1, 3, 6, 1, 6, 3, 1, 1, 4, 1, 0})
	oidEnterprise = encodeOID([]uint32{1, 3, 6, 1, 6, 3, 1, 1, 4, 3, 0})
	oidAddress    = encodeOID([]uint32{1, 3, 6, 1, 6, 3, 18, 1, 3, 0})
	oidCommunity  = encodeOID([]uint32{1, 3, 6, 1, 6, 3, 18, 1, 4, 0})
	oidTraps      = encodeOID([]uint32{1, 3, 6, 1, 6, 3, 1, 1, 5}) // parent of the generic traps
)

// varbind is a variable with its value. Its slices point into the datagram.
type varbind struct {
	oid    []byte
	tag    byte
	octets []byte
}

// notification is a trap or inform in SNMPv2 form. It points into its datagram, and is reused for
// the next one.
type notification struct {
	inform     bool
	translated bool    // it arrived as an SNMPv1 trap
	trap       []byte  // the trap's OID; never empty
	uptime     varbind // sysUpTime.0; the tag is zero if it is absent
	address    []byte  // the agent's IPv4 address; nil if absent
	varbinds   []varbind
	community  []byte // snmpTrapCommunity, which is a secret

	scratch []byte // holds the OID built for an SNMPv1 trap
}

// read decodes a trap or inform PDU.
func (n *notification) read(tag byte, pdu []byte) error {
	*n = notification{inform: tag == tagInform, translated: tag == tagTrapV1, varbinds: n.varbinds[:0], scratch: n.scratch[:0]}
	if n.translated {
		return n.readV1(pdu)
	}
	for range 3 { // skip request ID, error status and error index
		var ok bool
		if _, pdu, ok = nextInteger(pdu); !ok {
			return errPDU
		}
	}
	if err := n.readVarbinds(pdu); err != nil {
		return err
	}
	if len(n.trap) == 0 {
		return errNoTrap
	}
	return nil
}

// readV1 translates an SNMPv1 trap as in RFC 3584, section 3.1.
func (n *notification) readV1(pdu []byte) error {
	enterprise, pdu, ok1 := nextOf(tagOID, pdu)
	address, pdu, ok2 := nextOf(tagAddress, pdu)
	generic, pdu, ok3 := nextInteger(pdu)
	specific, pdu, ok4 := nextInteger(pdu)
	ticks, pdu, ok5 := nextOf(tagTicks, pdu)
	validOrigin := ok1 && ok2 && ok5
	validGeneric := ok3 && generic >= 0 && generic <= 6
	validSpecific := ok4 && specific >= 0 && specific <= 1<<31-1
	if !validOrigin || !validGeneric || !validSpecific {
		return errPDU
	}
	if err := n.readVarbinds(pdu); err != nil {
		return err
	}
	if generic < 6 {
		n.scratch = appendArc(append(n.scratch, oidTraps...), uint32(generic)+1)
	} else {
		n.scratch = appendArc(append(append(n.scratch, enterprise...), 0), uint32(specific))
	}
	n.trap = n.scratch
	n.uptime = varbind{oidUptime, tagTicks, ticks}
	if n.address == nil && len(address) == 4 {
		n.address = address
		n.varbinds = append(n.varbinds, varbind{oidAddress, tagAddress, address})
	}
	for _, v := range n.varbinds {
		if bytes.Equal(v.oid, oidEnterprise) {
			return nil
		}
	}
	n.varbinds = append(n.varbinds, varbind{oidEnterprise, tagOID, enterprise})
	return nil
}

// readVarbinds separates the varbinds that describe the trap itself from the others. They should
// come first, but not all agents comply.
func (n *notification) readVarbinds(b []byte) error {
	list, _, ok := nextOf(tagSequence, b)
	if !ok {
		return errVarbinds
	}
	for len(list) > 0 {
		var one []byte
		if one, list, ok = nextOf(tagSequence, list); !ok {
			return errVarbinds
		}
		var v varbind
		if v.oid, one, ok = nextOf(tagOID, one); !ok {
			return errVarbinds
		}
		if v.tag, v.octets, _, ok = next(one); !ok {
			return errVarbinds
		}
		n.add(v)
	}
	return nil
}

func (n *notification) add(v varbind) {
	switch {
	case v.tag == tagOID && len(n.trap) == 0 && bytes.Equal(v.oid, oidTrap):
		n.trap = v.octets
	case v.tag == tagTicks && n.uptime.tag == 0 && bytes.Equal(v.oid, oidUptime):
		n.uptime = v
	case bytes.Equal(v.oid, oidCommunity):
		n.community = v.octets
	default:
		if v.tag == tagAddress && len(v.octets) == 4 && bytes.Equal(v.oid, oidAddress) {
			n.address = v.octets
		}
		n.varbinds = append(n.varbinds, v)
	}
}
