// Package egress restricts the addresses that outgoing connections may reach. An allow-list travels
// in a context and is checked when a socket connects, so it covers resolved names and redirects.
// The package does not decide whose list applies: callers put it into the context.
package egress

import (
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"banyan/model"
)

// MaxEntries bounds an allow-list.
const MaxEntries = 256

// public is the entry that stands for the addresses of the Internet.
const public = "public"

// List is an immutable allow-list. The zero List allows nothing; a nil *List restricts nothing.
type List struct {
	entries    []entry
	otherHosts bool         // see OtherHosts
	members    []netip.Addr // likewise, and see SparingHosts
	spareHosts bool
}

type entry struct {
	prefix netip.Prefix // invalid for public
	port   uint16       // 0 for any
}

// Parse reads entries separated by commas. Each is an address, a prefix or the word public, with
// an optional port: 192.0.2.7, 10.1.0.0/16:502, [2001:db8::/32]:443, public:443.
func Parse(text string) (*List, error) {
	l := &List{}
	for item := range strings.SplitSeq(text, ",") {
		if item = strings.TrimSpace(item); item == "" {
			continue
		}
		e, problem := parseEntry(item)
		if problem != "" {
			return nil, &model.Error{
				Kind: model.KindInvalid, Detail: strconv.Quote(item[:min(len(item), 64)]) + " " + problem,
				Remedy: "separate entries like 192.0.2.7, 10.1.0.0/16:502, [2001:db8::/32]:443 or public:443 by commas",
			}
		}
		if l.entries = append(l.entries, e); len(l.entries) > MaxEntries {
			return nil, model.Errorf(model.KindInvalid, "an allow-list has at most %d entries", MaxEntries)
		}
	}
	return l, nil
}

// parseEntry parses one entry. problem is empty on success, and otherwise ends an error message.
func parseEntry(text string) (e entry, problem string) {
	host, port, hasPort := text, "", false
	if inner, bracketed := strings.CutPrefix(text, "["); bracketed {
		if host, port, hasPort = strings.Cut(inner, "]:"); !hasPort {
			host = strings.TrimSuffix(inner, "]")
		}
	} else if strings.Count(text, ":") == 1 {
		host, port, hasPort = strings.Cut(text, ":")
	}
	if hasPort {
		n, err := strconv.ParseUint(port, 10, 16)
		if err != nil || n == 0 {
			return e, "has no port from 1 to 65535"
		}
		e.port = uint16(n)
	}
	if host == public {
		return e, ""
	}
	var err error
	if addr, addrErr := netip.ParseAddr(host); addrErr == nil && addr.Zone() == "" {
		e.prefix = netip.PrefixFrom(addr, addr.BitLen())
	} else if e.prefix, err = netip.ParsePrefix(host); err != nil {
		return e, "is not an IP address or a prefix; host names cannot be listed"
	}
	switch {
	case e.prefix.Addr().Is4In6():
		return e, "is an IPv4 address in IPv6 form"
	case e.prefix != e.prefix.Masked():
		return e, "has host bits set; the network is " + e.prefix.Masked().String()
	}
	return e, ""
}

// Allows reports whether an address is on the list. Port 0 stands for ICMP, which only entries
// without a port allow.
func (l *List) Allows(to netip.AddrPort) bool {
	if l == nil {
		return true
	}
	addr := to.Addr().Unmap().WithZone("")
	if !addr.IsValid() || addr.IsUnspecified() || addr.IsMulticast() { // 0.0.0.0 would reach this host
		return false
	}
	if l.otherHosts {
		return l.isElsewhere(addr)
	}
	onlyExact := l.spareHosts && !l.isElsewhere(addr)
	return slices.ContainsFunc(l.entries, func(e entry) bool {
		if e.port != 0 && e.port != to.Port() {
			return false
		}
		if onlyExact && (e.port == 0 || !e.prefix.IsSingleIP()) {
			return false
		}
		return e.prefix.Contains(addr) || !e.prefix.IsValid() && isPublic(addr)
	})
}

// Equal reports whether two lists have the same entries.
func (l *List) Equal(other *List) bool {
	if l == other {
		return true
	}
	if l == nil || other == nil {
		return false
	}
	sameMode := l.otherHosts == other.otherHosts && l.spareHosts == other.spareHosts
	return sameMode && slices.Equal(l.entries, other.entries) && slices.Equal(l.members, other.members)
}

var (
	globalIPv6 = netip.MustParsePrefix("2000::/3")
	// special are unicast ranges that are not routed on the Internet, or that embed IPv4 addresses.
	special = []netip.Prefix{
		netip.MustParsePrefix("0.0.0.0/8"), netip.MustParsePrefix("100.64.0.0/10"), netip.MustParsePrefix("192.0.0.0/24"),
		netip.MustParsePrefix("198.18.0.0/15"), netip.MustParsePrefix("240.0.0.0/4"),
		netip.MustParsePrefix("2001::/23"), netip.MustParsePrefix("2002::/16"),
	}
	// private are the local ranges that a short prefix can contain although its first address is public.
	private = []netip.Prefix{
		netip.MustParsePrefix("10.0.0.0/8"), netip.MustParsePrefix("127.0.0.0/8"), netip.MustParsePrefix("169.254.0.0/16"),
		netip.MustParsePrefix("172.16.0.0/12"), netip.MustParsePrefix("192.168.0.0/16"),
	}
)

func isPublic(addr netip.Addr) bool {
	if !addr.IsGlobalUnicast() || addr.IsPrivate() {
		return false
	}
	allocated := addr.Is4() || globalIPv6.Contains(addr)
	return allocated && !slices.ContainsFunc(special, func(p netip.Prefix) bool { return p.Contains(addr) })
}

// HasPrivate reports whether the list allows any address that is not on the Internet, and that may
// therefore be other equipment when it is reached from another machine.
func (l *List) HasPrivate() bool {
	return slices.ContainsFunc(l.entries, func(e entry) bool {
		return e.prefix.IsValid() && (!isPublic(e.prefix.Addr()) || slices.ContainsFunc(slices.Concat(special, private), e.prefix.Overlaps))
	})
}
