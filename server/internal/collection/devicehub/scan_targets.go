package devicehub

import (
	"errors"
	"fmt"
	"net/netip"
	"strings"

	"banyan/devices"
	"banyan/model"
)

// target is one address of a scan.
type target struct {
	parsedAddress
	text   string
	listed bool // it was named by itself, and not only as part of a subnet or a range
}

// isHost reports whether the target is a whole machine, and not one of its ports or pages.
func (t *target) isHost() bool { return t.url == nil && t.Port == 0 }

// parseTargets expands a list of subnets, ranges and whatever parseAddress takes, without duplicates.
func parseTargets(list string) ([]*target, error) {
	var all []*target
	seen := map[string]*target{}
	for i, entry := range splitList(list) {
		expanded, err := expand(entry)
		if refusal, ok := errors.AsType[*model.Error](err); ok { // the entry is not quoted, because it may hold a password
			refusal.Detail = fmt.Sprintf("entry %d of the list: %s", i+1, refusal.Detail)
		}
		if err != nil {
			return nil, err
		}
		for _, t := range expanded {
			if earlier := seen[t.text]; earlier != nil {
				earlier.listed = earlier.listed || t.listed
				continue
			}
			seen[t.text] = t
			all = append(all, t)
		}
		if len(all) > devices.MaxAddresses {
			return nil, model.Errorf(model.KindInvalid, "the list covers more than %d addresses: scan it in parts", devices.MaxAddresses)
		}
	}
	if len(all) == 0 {
		return nil, devices.BadSetting("addresses", "give a subnet, or a list of addresses or URLs")
	}
	return all, nil
}

// splitList splits at white space and commas. A comma within a URL's path belongs to it, unless another URL follows.
func splitList(list string) (entries []string) {
	for field := range strings.FieldsSeq(list) {
		inPath := false
		for piece := range strings.SplitSeq(strings.Trim(field, ","), ",") {
			_, rest, isURL := strings.Cut(piece, "://")
			switch {
			case inPath && !isURL:
				entries[len(entries)-1] += "," + piece
			case piece != "":
				entries = append(entries, piece)
				inPath = strings.ContainsAny(rest, "/?")
			}
		}
	}
	return entries
}

// expand returns the targets of one entry.
func expand(entry string) ([]*target, error) {
	first, rest := entry, ""
	if i := strings.IndexAny(entry, "/-"); i >= 0 {
		first, rest = entry[:i], entry[i+1:]
	}
	_, notIP := netip.ParseAddr(first)
	isPage := strings.HasPrefix(entry, first+"/") && (rest == "" || strings.Trim(rest, "0123456789") != "")
	if notIP != nil || isPage {
		at, err := parseAddress(entry)
		return []*target{{parsedAddress: at, text: entry, listed: true}}, err
	}

	addresses, err := devices.Addresses(entry)
	var all []*target
	for _, ip := range addresses {
		at := parsedAddress{Endpoint: devices.Endpoint{Host: ip.String()}}
		all = append(all, &target{parsedAddress: at, text: at.Host, listed: first == entry})
	}
	return all, err
}
