package snmp

import (
	"context"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"banyan/devices"
	"banyan/devices/profiles"
	"banyan/internal/text/clip"
	"banyan/model"
)

// discoverTimeout is how long Discover waits for one answer.
const discoverTimeout = time.Second

// Discover probes for an SNMP agent. Unless the hints set a version, it tries v3 if they have a
// user, and otherwise v2c and then v1.
func (dr Driver) Discover(ctx context.Context, at netip.Addr, hints devices.Settings) (devices.Found, bool, error) {
	given := maps.Clone(hints)
	if given == nil {
		given = devices.Settings{}
	}
	port := uint16(defaultPort)
	if v := hints["address"]; !v.IsNone() { // only its port is used
		_, p, err := splitAddress(v.Text())
		if err != nil {
			return devices.Found{}, false, err
		}
		port = p
	}
	given["address"] = model.String(net.JoinHostPort(at.String(), strconv.Itoa(int(port))))
	versions := []string{"2c", "1"}
	switch {
	case !hints["version"].IsNone():
		versions = []string{hints["version"].Text()}
	case hints["user"].Text() != "":
		versions = []string{"3"}
	}
	for _, version := range versions {
		given["version"] = model.String(version)
		settings, err := devices.Resolve(devices.Complete(driverSchema()), given)
		if err != nil {
			return devices.Found{}, false, err
		}
		to, err := targetOf(settings)
		if err != nil {
			return devices.Found{}, false, err
		}
		to.retries = 0
		if found, chosen, ok := dr.probe(ctx, to); ok {
			found.Settings = devices.Settings{"address": given["address"], "version": given["version"]}
			if port == defaultPort {
				found.Settings["address"] = model.String(at.String())
			}
			if len(chosen) > 0 {
				found.Profile = chosen[0].Name
				found.Settings["profile"] = model.String(strings.Join(names(dr.withoutIncluded(chosen)), ","))
			}
			return found, true, nil
		}
		if ctx.Err() != nil {
			break
		}
	}
	return devices.Found{}, false, nil
}

// probe identifies one target and detects its profiles. It returns false if there is no answer.
func (dr Driver) probe(ctx context.Context, to target) (devices.Found, []*profiles.Profile, bool) {
	try, cancel := context.WithTimeout(ctx, discoverTimeout)
	defer cancel()
	s := newSession(to, defaultOIDs, defaultRepetitions)
	defer s.close()
	id, err := identify(try, s)
	if err != nil {
		return devices.Found{}, nil, false
	}
	found := devices.Found{Kind: Kind, Name: strings.TrimSpace(id.name), Description: oneLine(id.description)}
	if found.Name == "" {
		found.Name = to.host
	}
	more, cancelMore := context.WithTimeout(ctx, 3*discoverTimeout)
	defer cancelMore()
	// After a failure no profile is set, so that the device chooses when it is polled.
	chosen, sure, _ := choose(more, s, id, dr.catalog())
	if !sure {
		chosen = nil
	}
	return found, chosen, true
}

// withoutIncluded drops the profiles that an earlier one already includes.
func (dr Driver) withoutIncluded(chosen []*profiles.Profile) (list []*profiles.Profile) {
	var covered []*profiles.Profile
	for _, p := range chosen {
		if !slices.Contains(covered, p) {
			parts, _ := withIncluded(p, dr.profileByName, nil) // opening the device reports what is wrong with it
			list = append(list, p)
			covered = append(covered, parts...)
		}
	}
	return list
}

// oneLine shortens a possibly multi-line description to one line.
func oneLine(text string) string {
	const maxBytes = 200
	line := strings.Join(strings.Fields(text), " ")
	if len(line) > maxBytes {
		line = clip.Prefix(line, maxBytes) + "..."
	}
	return line
}
