package devicehub

import (
	"cmp"
	"net"
	"net/netip"
	"net/url"
	"strings"

	"banyan/access"
	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// equipmentKey is the key by which a sighting is matched with an existing device.
type equipmentKey struct {
	kind     string
	identity string     // empty unless the kind is devices.Identified
	at       netip.Addr // zero for an identified device whose IP address is not known
}

// knownDevices holds the paths of existing devices, and the root for those that the caller may not view.
type knownDevices map[equipmentKey]model.Path

// ownDevices returns copies of the node's devices, so that the caller can call the tree, which the
// callback of a walk must not.
func (h *Hub) ownDevices() (all []tree.Context) {
	h.tree.Walk(controller.DevicesPath, nil, func(c *tree.Context) bool {
		if controller.Own(c) && h.kinds.IsDevice(c.Schema.Kind) {
			all = append(all, *c)
		}
		return true
	})
	return all
}

func (h *Hub) knownDevices(by access.Principal) knownDevices {
	known := knownDevices{}
	for _, c := range h.ownDevices() {
		for _, e := range h.equipmentOf(&c) {
			if h.router.Sees(by, &c) {
				known[e] = c.Path
			} else if _, exists := known[e]; !exists {
				known[e] = model.Root
			}
		}
	}
	return known
}

// find returns the device for a sighting.
func (known knownDevices) find(e equipmentKey) (model.Path, bool) {
	path, exists := known[e]
	if !exists && e.identity != "" {
		path, exists = known[equipmentKey{kind: e.kind, identity: e.identity}]
	}
	return path, exists
}

// equipmentOf returns the keys under which an existing device is found.
func (h *Hub) equipmentOf(c *tree.Context) (keys []equipmentKey) {
	if setting := h.identitySetting(c.Schema.Kind); setting != "" {
		// The driver may have found it at another address than the one in its settings.
		bound, _ := h.tree.Read(model.Address{Path: c.Path, Name: "bound_to"})
		endpoint, _, _ := strings.Cut(bound.Sample.Value.Text(), ",")
		found, _ := addressIn(model.String(endpoint))
		configured, _ := addressIn(c.SettingNamed("address"))

		identity := c.SettingNamed(setting).String()
		return []equipmentKey{{c.Schema.Kind, identity, cmp.Or(configured, found)}, {c.Schema.Kind, identity, cmp.Or(found, configured)}}
	}

	for _, v := range c.Settings {
		if at, ok := addressIn(v); ok {
			keys = append(keys, equipmentKey{kind: c.Schema.Kind, at: at})
		}
	}
	return keys
}

// keyOfSighting returns the key of a sighting.
func (h *Hub) keyOfSighting(s *devices.Sighting) equipmentKey {
	e := equipmentKey{kind: s.Kind, at: s.At}
	if setting := h.identitySetting(s.Kind); setting != "" {
		e.identity = s.Settings[setting].String()
	}
	return e
}

// addressIn returns the IP address in a setting: ADDRESS, ADDRESS:PORT, or a URL with one of them.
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
