package devices

import (
	"net/netip"
	"strings"

	"banyan/model"
)

// MaxAddresses is the maximum number of addresses in one discovery: an IPv4 /20 or an IPv6 /116.
const MaxAddresses = 4096

// Addresses expands a comma-separated list of prefixes (10.0.0.0/24), ranges (10.0.0.1-10.0.0.50)
// and single addresses, in order and without duplicates. It omits the network and broadcast
// addresses of an IPv4 prefix, except in a /31 or /32. It rejects more than MaxAddresses, and
// addresses that are not unicast.
func Addresses(text string) ([]netip.Addr, error) {
	var all []netip.Addr
	seen := map[netip.Addr]bool{}
	for part := range strings.SplitSeq(text, ",") {
		part = strings.TrimSpace(part)
		first, last, err := span(part)
		if err != nil {
			return nil, err
		}
		for at := first; at.IsValid() && !last.Less(at); at = at.Next() {
			if seen[at] {
				continue
			}
			if len(all) == MaxAddresses {
				return nil, &model.Error{
					Kind: model.KindInvalid, Detail: "the list covers more than 4096 addresses", Remedy: "scan it in parts of at most an IPv4 /20 or an IPv6 /116",
				}
			}
			seen[at] = true
			all = append(all, at)
		}
	}
	return all, nil
}

// span returns the first and last address of one list item.
func span(part string) (first, last netip.Addr, err error) {
	wrong := model.Errorf(model.KindInvalid, "%.64q is not a subnet: expected something like 10.0.0.0/24, 10.0.0.1-10.0.0.50 or 10.0.0.1", part)
	from, to, isRange := strings.Cut(part, "-")
	prefix, prefixErr := netip.ParsePrefix(part)
	switch {
	case prefixErr == nil:
		first, last = prefixSpan(prefix.Masked())
	case isRange:
		first, err = netip.ParseAddr(strings.TrimSpace(from))
		last, prefixErr = netip.ParseAddr(strings.TrimSpace(to))
		parsed := err == nil && prefixErr == nil
		if !parsed || first.BitLen() != last.BitLen() || last.Less(first) {
			return first, last, wrong
		}
	default:
		if first, err = netip.ParseAddr(part); err != nil {
			return first, last, wrong
		}
		last = first
	}
	for _, at := range []netip.Addr{first, last} {
		manyOrNone := at.IsMulticast() || at.IsUnspecified() || at == netip.AddrFrom4([4]byte{255, 255, 255, 255})
		if manyOrNone || at.Zone() != "" || at.Is4In6() {
			return first, last, model.Errorf(model.KindInvalid, "%s is not the address of a single machine", at)
		}
	}
	return first, last, nil
}

// prefixSpan returns the first and last host address of a prefix.
func prefixSpan(p netip.Prefix) (first, last netip.Addr) {
	raw := p.Addr().AsSlice()
	for bit := p.Bits(); bit < len(raw)*8; bit++ {
		raw[bit/8] |= 1 << (7 - bit%8)
	}
	first = p.Addr()
	last, _ = netip.AddrFromSlice(raw) // cannot fail: raw has the length of the prefix's address
	if first.Is4() && p.Bits() < 31 {
		return first.Next(), last.Prev()
	}
	return first, last
}
