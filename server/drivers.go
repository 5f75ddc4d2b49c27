package server

import (
	"context"
	"crypto/tls"
	"net"
	"path/filepath"
	"sync"

	"banyan/devices"
	"banyan/devices/amqp"
	"banyan/devices/bacnet"
	"banyan/devices/coap"
	"banyan/devices/dns"
	"banyan/devices/exec"
	"banyan/devices/flows"
	"banyan/devices/host"
	"banyan/devices/http"
	"banyan/devices/kafka"
	"banyan/devices/logfile"
	"banyan/devices/modbus"
	"banyan/devices/mqtt"
	"banyan/devices/nats"
	"banyan/devices/opcua"
	"banyan/devices/ping"
	"banyan/devices/plant"
	"banyan/devices/profiles"
	"banyan/devices/prometheus"
	"banyan/devices/push"
	"banyan/devices/simulator"
	"banyan/devices/snmp"
	"banyan/devices/snmptrap"
	"banyan/devices/sql"
	"banyan/devices/syslog"
	"banyan/devices/tcp"
	"banyan/devices/zabbix"
	"banyan/server/internal/serving/broker"

	"github.com/hashicorp/go-hclog"
)

// DriverEnv is what a node provides to its drivers.
type DriverEnv struct {
	// Profiles holds the built-in profiles and the node's own.
	Profiles *profiles.Registry
	// Dir is the node's data directory, for files that only the node may read. It is empty if the
	// drivers only validate settings, without a node.
	Dir string
	// Certificate returns the certificate of the node's API, for devices that listen with TLS.
	Certificate func(*tls.ClientHelloInfo) (*tls.Certificate, error)
	// Listen opens the TCP ports of devices, on all members of a cluster; nil on a single node.
	Listen func(address string) (net.Listener, error)
	// Log takes messages that are not about a single device.
	Log hclog.Logger

	broker func() broker.Node // nil where there is no node
	secret *secretFunc        // nil where there is no node
	mibs   snmp.MIBs          // nil where there is no node
	locks  bacnet.LockStore   // nil where there is no node

	lastRestore func(context.Context) string // nil where there is no node
}

// Drivers returns the built-in drivers.
func Drivers(env DriverEnv) []devices.Driver {
	programs := ""
	if env.Dir != "" {
		programs = filepath.Join(env.Dir, programsFolder)
	}
	return []devices.Driver{
		amqp.Driver{Profiles: env.Profiles},
		&bacnet.Driver{Locks: env.locks},
		coap.Driver{Profiles: env.Profiles},
		dns.Driver{},
		exec.New(programs),
		exec.NewNagios(programs),
		flows.Driver{},
		host.Driver{},
		http.Driver{Profiles: env.Profiles},
		kafka.Driver{Formats: streamFormats, LastRestore: env.lastRestore},
		logfile.Driver{},
		simulator.Driver{},
		modbus.Driver{Profiles: env.Profiles},
		mqtt.Driver{Profiles: env.Profiles},
		nats.Driver{Formats: streamFormats, LastRestore: env.lastRestore},
		opcua.Driver{Profiles: env.Profiles, Dir: env.Dir, Secret: env.secret},
		broker.Driver{Profiles: env.Profiles, Certificate: env.Certificate, Listen: env.Listen, Node: env.broker},
		ping.New(),
		plant.Driver{},
		prometheus.Driver{Profiles: env.Profiles},
		push.Driver{Profiles: env.Profiles},
		snmp.Driver{Profiles: env.Profiles, MIBs: env.mibs},
		snmptrap.Driver{Dir: env.Dir},
		sql.Driver{Profiles: env.Profiles},
		syslog.Driver{Certificate: env.Certificate, Listen: env.Listen},
		tcp.Driver{},
		zabbix.Driver{Profiles: env.Profiles},
	}
}

// profileChecks returns the profile validator of each kind of device that supports profiles.
func profileChecks() map[string]profiles.Check {
	return map[string]profiles.Check{
		amqp.Kind:       amqp.Check,
		coap.Kind:       coap.Check,
		http.Kind:       http.Check,
		opcua.Kind:      opcua.Check,
		modbus.Kind:     modbus.Check,
		mqtt.Kind:       mqtt.Check,
		prometheus.Kind: prometheus.Check,
		push.Kind:       push.Check,
		snmp.Kind:       snmp.Check,
		sql.Kind:        sql.Check,
		zabbix.Kind:     zabbix.Check,
	}
}

// shippedProfiles parses the built-in profiles once for all nodes of a process.
var shippedProfiles = sync.OnceValues(func() (*profiles.Registry, error) {
	return profiles.NewRegistry(profiles.Config{Checks: profileChecks()})
})

// CheckingDrivers returns drivers that validate files without a node. They know only the built-in
// profiles.
func CheckingDrivers() ([]devices.Driver, error) {
	registry, err := shippedProfiles()
	if err != nil {
		return nil, err
	}
	return Drivers(DriverEnv{Profiles: registry, Log: hclog.NewNullLogger()}), nil
}

// CheckProfile reads a device profile as a node does; its name is that of the file. Names of
// SNMP objects come from the folder mibs beside the file's folder, as in a node's directory.
func CheckProfile(file string, source []byte) (*profiles.Profile, error) {
	name, _ := profiles.NameOf(file)
	checks := profileChecks()
	checks[snmp.Kind] = snmp.CheckWith(snmptrap.NewMIBs(filepath.Join(filepath.Dir(file), "..")))
	return profiles.Parse(file, name, source, checks)
}

// programsFolder, in the data directory, holds the programs that devices of the kind exec may run.
const programsFolder = "exec"

// profilesFolder, in the data directory, holds the administrator's profiles.
const profilesFolder = "profiles"

// openProfiles loads the profiles, and creates the built-in drivers unless Config supplies others.
func (n *Node) openProfiles(context.Context) error {
	shipped, err := shippedProfiles()
	if err != nil {
		return err
	}
	mibs := snmptrap.NewMIBs(n.cfg.Data)
	named := profiles.External{Kind: snmp.Kind, Check: snmp.CheckWith(mibs), Changed: mibs.Changed}
	n.profiles = shipped.DeriveWith(filepath.Join(n.cfg.Data, profilesFolder), n.log.Named("profiles"), named)
	if n.cfg.Drivers == nil {
		env := DriverEnv{Profiles: n.profiles, Dir: n.cfg.Data, Certificate: n.certificate, Log: n.log.Named("devices"), mibs: mibs}
		env.broker = func() broker.Node {
			return broker.Node{Env: n.env(), Auth: n.auth, Audit: n.audit, Router: n.router, API: n.api, Alerts: n.alerts, Storage: n.brokers, Look: n.peers.Look}
		}
		env.lastRestore = n.lastRestoreOfDevice
		env.locks = driverRecord{n, "bacnet-locks"}
		env.secret = new(n.driverSecrets())
		if n.term != nil {
			env.Listen = n.term.Listen
		}
		n.cfg.Drivers = Drivers(env)
		n.driversWith = func(other *profiles.Registry) []devices.Driver {
			trial := env
			trial.Profiles = other
			trial.locks = nil // the record belongs to the running driver
			return Drivers(trial)
		}
	}
	return nil
}
