package devicehub

import (
	"net"
	"net/netip"
	"net/url"
	"strings"

	"banyan/access"
	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/controller"
	"banyan/tree"
)

// equipment is what a sighting and an existing device are matched by.
type equipment struct {
	kind     string
	identity string     // empty unless the kind is devices.Identified
	at       netip.Addr // zero for an identified device that names no IP address
	anywhere bool       // stands for all addresses
}

func (e equipment) atAnyAddress() equipment {
	return equipment{kind: e.kind, identity: e.identity, anywhere: true}
}

// knownDevices holds the paths of existing devices, and the root for those that the caller may not view.
type knownDevices map[equipment]model.Path

func (h *Hub) knownDevices(by access.Principal) knownDevices {
	known := knownDevices{}
	h.tree.Walk(controller.DevicesPath, nil, func(c *tree.Context) bool {
		if !controller.Own(c) || !h.kinds[c.Schema.Kind] {
			return true
		}
		for _, e := range h.equipmentOf(c) {
			if h.router.Sees(by, c) {
				known[e] = c.Path
			} else if _, there := known[e]; !there {
				known[e] = model.Root
			}
		}
		return true
	})
	return known
}

// find returns the device for a sighting. If its identity was seen only once, the address need not match.
func (known knownDevices) find(e equipment, seenOnce bool) (model.Path, bool) {
	path, there := known[e]
	switch {
	case there || e.identity == "":
	case seenOnce:
		path, there = known[e.atAnyAddress()]
	default:
		path, there = known[equipment{kind: e.kind, identity: e.identity}]
	}
	return path, there
}

// equipmentOf returns the keys under which an existing device is found.
func (h *Hub) equipmentOf(c *tree.Context) (keys []equipment) {
	if setting := h.identitySetting(c.Schema.Kind); setting != "" {
		at, _ := addressIn(c.SettingNamed("address"))
		e := equipment{kind: c.Schema.Kind, identity: c.SettingNamed(setting).String(), at: at}
		return []equipment{e, e.atAnyAddress()}
	}

	for _, v := range c.Settings {
		if at, is := addressIn(v); is {
			keys = append(keys, equipment{kind: c.Schema.Kind, at: at})
		}
	}
	return keys
}

// sighted returns the key of a sighting.
func (h *Hub) sighted(s *devices.Sighting) equipment {
	e := equipment{kind: s.Kind, at: s.At}
	if setting := h.identitySetting(s.Kind); setting != "" {
		e.identity = s.Settings[setting].String()
	}
	return e
}

// addressIn is the IP address in a setting: ADDRESS, ADDRESS:PORT, or a URL with one of them.
func addressIn(v model.Value) (netip.Addr, bool) {
	if v.Type() != model.TypeString {
		return netip.Addr{}, false
	}
	text := v.Text()
	if u, err := url.Parse(text); err == nil && u.Host != "" {
		text = u.Host
	}
	if host, _, err := net.SplitHostPort(text); err == nil {
		text = host
	}
	at, err := netip.ParseAddr(strings.Trim(text, "[]"))
	return at, err == nil
}
