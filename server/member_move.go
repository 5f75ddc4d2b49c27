package server

import (
	"cmp"
	"net"
	"os"
	"regexp"
	"slices"

	"banyan/failover"
	"banyan/internal/sys/atomicfile"
	"banyan/model"
	"banyan/server/internal/core/cluster"
	"banyan/server/internal/core/config"
)

// MoveConfig describes new addresses for the members of a cluster.
type MoveConfig struct {
	// File is the configuration file of a stopped member.
	File string
	// Addresses are the new cluster addresses, by member name.
	Addresses map[string]string
	// Listen, API and Links are where this member listens from now on. By default, a listener on the
	// host of its former cluster address follows that address, and any other stays.
	Listen, API, Links string
	// Hosts are further names for the API's certificate.
	Hosts []string
}

// MoveMember notes new addresses in a stopped member's directory, and changes the listeners in its
// configuration file. It returns the member as the cluster will list it.
func MoveMember(c MoveConfig) (failover.Member, error) {
	file, err := config.LoadFile(c.File)
	if err != nil {
		return failover.Member{}, err
	}
	text, err := os.ReadFile(c.File)
	if err != nil {
		return failover.Member{}, err
	}
	return failover.Readdress(file.Data, failover.Move{
		Addresses: c.Addresses,
		Describe: func(before failover.Member, listen, address string) (failover.Member, string, error) {
			to := file.Listeners
			to.API = cmp.Or(c.API, followHost(to.API, before.Address, address))
			to.Links = cmp.Or(c.Links, followHost(to.Links, before.Address, address))
			if listen == before.Address {
				listen = address
			}
			listen = cmp.Or(c.Listen, followHost(listen, before.Address, address))
			// The certificate keeps former names by itself, and a member has room for only a few.
			formerHost, _, _ := net.SplitHostPort(before.API)
			hosts := slices.DeleteFunc(slices.Clone(before.Hosts), func(host string) bool { return host == formerHost || slices.Contains(c.Hosts, host) })
			after := cluster.Describe(before.Name, address, to.API, to.Links, append(hosts, c.Hosts...))
			if _, _, err := net.SplitHostPort(listen); err != nil {
				return after, "", model.Errorf(model.KindInvalid, "%q is not a HOST:PORT to listen on", listen)
			}
			if err := after.Validate(); err != nil {
				return after, "", err
			}
			return after, listen, rewriteListeners(c.File, text, file.Listeners, to)
		},
	})
}

// followHost gives a listener the host of the address to, if it is on the host of the address from.
func followHost(listener, from, to string) string {
	host, port, _ := net.SplitHostPort(listener)
	fromHost, _, _ := net.SplitHostPort(from)
	toHost, _, _ := net.SplitHostPort(to)
	if host != fromHost {
		return listener
	}
	return net.JoinHostPort(toHost, port)
}

// rewriteListeners replaces two values and keeps the rest of the file, comments included.
func rewriteListeners(name string, text []byte, from, to Listeners) error {
	if from == to {
		return nil
	}
	for _, l := range [][3]string{{"api", from.API, to.API}, {"links", from.Links, to.Links}} {
		value := regexp.MustCompile(`(\b` + l[0] + `:\s*)["']?` + regexp.QuoteMeta(l[1]) + `["']?`)
		text = value.ReplaceAll(text, []byte(`${1}"`+l[2]+`"`))
	}
	if file, err := config.ParseFile(name, text); err != nil || file.Listeners.API != to.API || file.Listeners.Links != to.Links {
		return &model.Error{
			Kind: model.KindConflict, Detail: "the listeners in " + name + " cannot be changed automatically", Err: err,
			Remedy: "set listeners.api to " + to.API + " and listeners.links to " + to.Links + " there, and repeat the command",
		}
	}
	return atomicfile.Replace(name, text, 0o600)
}
