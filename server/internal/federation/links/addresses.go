package links

import (
	"cmp"
	"math"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"banyan/model"
	"banyan/pki"
	"banyan/server/internal/core/config"
	"banyan/server/internal/core/controller"
	"banyan/store"
	"banyan/tree"

	"golang.org/x/net/idna"
)

// ReachedAt returns the addresses at which other nodes can reach this one, the announced ones first.
// The listen addresses are included too, because an announced address may not work yet.
func (l *Links) ReachedAt() string { return strings.Join(limited(l.Announced(), l.listensAt()), ",") }

// listensAt returns the address of the links listener, or those of a cluster's members. For a wildcard
// address it returns the API's host names and the machine's own addresses.
func (l *Links) listensAt() []string {
	if l.Config.Cluster != nil {
		return l.Config.Cluster.LinkAddresses()
	}
	at := l.Config.Doors.Address(config.DoorLinks)
	host, port, err := net.SplitHostPort(at)
	if err != nil || !isWildcard(host) {
		return []string{at}
	}
	var all []string
	add := func(host string) { all = append(all, net.JoinHostPort(host, port)) }
	for _, name := range controller.APIHosts(l.Tree) {
		if ip, err := netip.ParseAddr(name); name != "localhost" && (err != nil || ip.IsGlobalUnicast()) {
			add(name)
		}
	}
	own, _ := net.InterfaceAddrs() // if this fails, the host names can still be used
	for _, a := range own {
		if network, err := netip.ParsePrefix(a.String()); err == nil && network.Addr().IsGlobalUnicast() {
			add(network.Addr().String())
		}
	}
	if len(all) == 0 {
		add("localhost")
	}
	return all
}

// SettingServerName is the link setting for peering.LinkConfig.ServerName. It is off by default, so
// that a link from an earlier release first dials as it always has.
const SettingServerName = "server_name"

// ServerNameSetting declares it.
var ServerNameSetting = model.Option(SettingServerName, model.Plain, model.Bool(false),
	"Whether the first attempt to dial sends the host's name (SNI). If that attempt fails, the other choice is tried.").ForAdministrators()

// distinct concatenates lists of addresses, without duplicates.
func distinct(lists ...[]string) (all []string) {
	for _, address := range slices.Concat(lists...) {
		if !slices.Contains(all, address) {
			all = append(all, address)
		}
	}
	return all
}

// limited is like distinct, but returns at most as many addresses as a link or invitation can have.
func limited(lists ...[]string) []string {
	all := distinct(lists...)
	return all[:min(len(all), pki.MaxAddresses)]
}

// AddAddresses returns the setting that adds a peer's offered addresses to a link, for example from
// an invitation. reached is the address that is known to work, if any; it goes first if it is new.
// If there are too many, the link's existing addresses keep half of the slots.
func AddAddresses(c *tree.Context, reached string, offered []string) store.Setting {
	own := SplitAddresses(c.SettingNamed(SettingAddresses).Text())
	switch {
	case slices.Contains(own, reached):
		offered = nil
	case reached != "":
		own = append([]string{reached}, own...)
	}

	all := distinct(own, offered)
	if len(all) > pki.MaxAddresses {
		all = limited(own[:min(len(own), pki.MaxAddresses/2)], offered, own)
	}
	return store.Setting{Name: SettingAddresses, Value: model.String(strings.Join(all, ","))}
}

// AddressesAfterRestore returns the changes that tell a restored node where the peer that stored its
// backup is now. The peer may have moved since the backup was made.
func AddressesAfterRestore(t *tree.Tree, r *store.Restore) (changes []store.Change) {
	for _, c := range controller.DirectlyBelow(t, controller.LinksPath) {
		withHolder := r.Holder != "" && c.SettingNamed(SettingPeer).Text() == r.Holder
		if withHolder && c.SettingNamed(SettingDials).Bool() {
			setting := AddAddresses(&c, "", controller.SplitList(r.HolderAddresses))
			changes = append(changes, store.Set{Target: store.ByID(c.ID), Settings: []store.Setting{setting}})
		}
	}
	return changes
}

// isWildcard reports whether a listen host means all of the machine's addresses, which cannot be
// dialled.
func isWildcard(host string) bool {
	ip, err := netip.ParseAddr(host)
	return host == "" || err == nil && ip.IsUnspecified()
}

// SplitAddresses returns the addresses in a list as HOST:PORT. An https URL is reduced to its host,
// port and path, since the node that dials detects by itself what listens there.
func SplitAddresses(text string) []string {
	list := controller.SplitList(text)
	for i, address := range list {
		if at, ok := browserAddress(address); ok {
			list[i] = at
		}
	}
	return list
}

// browserAddress returns the HOST:PORT and the path of an https URL. It ignores the part that
// selects a page of the console.
func browserAddress(text string) (address string, ok bool) {
	u, err := url.Parse(text)
	if err != nil || u.Scheme != "https" {
		return "", false
	}
	if u.Hostname() == "" || u.User != nil {
		return "", false
	}

	host := strings.TrimSuffix(u.Hostname(), ".")
	if ascii, err := idna.Lookup.ToASCII(host); err == nil {
		host = ascii
	}
	path := strings.TrimRight(strings.TrimSuffix(u.EscapedPath(), "/index.html"), "/")
	return net.JoinHostPort(host, cmp.Or(u.Port(), "443")) + path, true
}

// CheckOwnAddresses validates addresses at which others are to dial this node, and returns
// them as SplitAddresses does.
func (l *Links) CheckOwnAddresses(text string) ([]string, error) {
	for _, address := range controller.SplitList(text) {
		if _, isHTTPS := browserAddress(address); isHTTPS && !l.AcceptsOnAPI() {
			return nil, &model.Error{
				Kind: model.KindInvalid, Node: l.Self.Name, Detail: l.Self.Name + " does not accept links at its HTTPS address",
				Remedy: "allow that with `banyan set /links:" + SettingAcceptOnAPI + " true` there, or give the HOST:PORT of its listener for links",
			}
		}
	}
	return SplitAddresses(text), CheckAddresses(text)
}

// CheckAddresses validates a list of addresses to dial.
func CheckAddresses(text string) error {
	list := SplitAddresses(text)
	if len(list) > pki.MaxAddresses {
		return model.Errorf(model.KindInvalid, "%d addresses, at most %d are allowed", len(list), pki.MaxAddresses)
	}
	for _, address := range list {
		hostPort, path := pki.CutPath(address)
		host, port, err := net.SplitHostPort(hostPort)
		number, _ := strconv.ParseUint(port, 10, 64) // 0 if it is none
		validHost := err == nil && host != "" && !strings.Contains(host, " ")
		if !validHost || number == 0 || number > math.MaxUint16 {
			return notAnAddress(address)
		}
		if err := pki.CheckAddress(address); path != "" && err != nil {
			return err
		}
		if isWildcard(host) {
			return model.Errorf(model.KindInvalid, "%s is a wildcard address: write the address at which the other node can reach this machine", address)
		}
	}
	return nil
}

func notAnAddress(text string) error {
	if strings.Contains(text, "@") { // not quoted, since it may have a password
		return model.Errorf(model.KindInvalid, "an address has no user name or password: write host:port or https://host")
	}
	return model.Errorf(model.KindInvalid, "%q is not an address: write host:port or https://host", strings.ToValidUTF8(text, "?"))
}
