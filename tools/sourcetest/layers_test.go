package sourcetest

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"
)

// folder is a folder whose packages stand on one layer, except those in a folder with its own entry.
type folder struct {
	name  string
	layer int
	// above tells why nothing on a lower layer may import this folder.
	above string
	// beside tells why nothing on the same layer may.
	beside string
	// shared marks a helper that the other folders of its layer may import. It has no beside.
	shared bool
}

// folders is the layer order: a package may import packages of lower layers,
// and within its own folder those of the folders around it. Whatever packages
// of one layer need of each other they declare as a small interface of their
// own, and server hands it in.
var folders = []folder{
	{name: "internal/fault", layer: 0,
		above:  "nothing is below fault",
		beside: "fault is alone on its layer"},

	{name: "model", layer: 1,
		above:  "faults are switched on by name, before there is any state to describe",
		beside: "files are written whole whatever stands in them"},
	{name: "internal/sys/atomicfile", layer: 1,
		above:  "a fault is planted where a file is written; nothing is written to plant one",
		beside: "words do nothing, least of all write files"},
	{name: "internal/sys/affinity", layer: 1,
		above:  "a planted fault is the same on every processor",
		beside: "words and single files are no work in bulk"},

	{name: "internal/testing/porttest", layer: 1, shared: true,
		above: "the tests of fault open no port"},
	{name: "internal/testing/desktest", layer: 1, shared: true,
		above: "the tests of fault need no service desk"},
	{name: "internal/testing/seedtest", layer: 1, shared: true,
		above: "the tests of fault are not randomized"},
	{name: "internal/testing/cuttest", layer: 1, shared: true,
		above: "the tests of fault have no peer"},
	{name: "internal/testing/waittest", layer: 1, shared: true,
		above: "the tests of fault wait for nothing"},
	{name: "internal/testplan", layer: 1, shared: true,
		above: "injecting a bug does not depend on which tests run"},
	{name: "internal/units", layer: 1, shared: true,
		above: "injecting a bug converts no values"},
	{name: "internal/release/formats", layer: 1, shared: true,
		above: "injecting a bug stores nothing"},
	{name: "internal/sys/memlimit", layer: 1, shared: true,
		above: "injecting a bug does not depend on the memory limit"},
	{name: "internal/text/charset", layer: 1, shared: true,
		above: "injecting a bug decodes no text"},
	{name: "internal/text/clip", layer: 1, shared: true,
		above: "injecting a bug shortens no text"},
	{name: "internal/text/lazyregexp", layer: 1, shared: true,
		above: "injecting a bug matches no text"},
	{name: "internal/net/precompressed", layer: 1, shared: true,
		above: "injecting a bug serves no files"},
	{name: "internal/backoff", layer: 1, shared: true,
		above: "injecting a bug is never retried"},
	{name: "internal/batchid", layer: 1, shared: true,
		above: "injecting a bug sends no requests"},
	{name: "internal/bacnet/wire", layer: 1, shared: true,
		above: "injecting a bug needs no protocol"},

	{name: "internal/bacnet/simulated", layer: 2, shared: true,
		above: "the wire format is shared with the driver, and knows no simulated device"},
	{name: "internal/idmap", layer: 2, shared: true,
		above: "model defines the IDs that are this map's keys"},
	{name: "internal/liveness", layer: 2, shared: true,
		above: "model defines the values whose reports this package follows"},
	{name: "internal/invalid", layer: 2, shared: true,
		above: "model defines the errors that this package makes"},
	{name: "internal/sys/diskspace", layer: 2, shared: true,
		above: "model defines the error of a full disk"},
	{name: "internal/sys/memguard", layer: 2, shared: true,
		above: "model defines the error of a refused request, and memlimit only measures"},
	{name: "internal/schedule", layer: 2, shared: true,
		above: "model defines the durations and errors that schedules use"},
	{name: "internal/release", layer: 2, shared: true,
		above: "the domain types know nothing of programs"},
	{name: "internal/sys/sandbox", layer: 2, shared: true,
		above: "model defines the errors that this package explains"},
	{name: "internal/text/lineprotocol", layer: 2, shared: true,
		above: "domain types do not depend on a sender's format"},
	{name: "internal/picture", layer: 2, shared: true,
		above: "domain types hold a picture as bytes"},
	{name: "internal/text/validtext", layer: 2, shared: true,
		above: "model defines the values and errors that checked text becomes"},
	{name: "internal/text/secrettext", layer: 2, shared: true,
		above: "model defines the values in which secrets are masked"},
	{name: "internal/text/tenantpath", layer: 2, shared: true,
		above: "model defines the paths and values that are resolved"},
	{name: "internal/text/severity", layer: 2, shared: true,
		above: "model defines the severities that other programs' levels map to"},
	{name: "internal/text/shipper", layer: 2, shared: true,
		above: "model defines the parts of an event that the keys of shippers map to"},
	{name: "internal/quarantine", layer: 2, shared: true,
		above: "model defines the event that stands for an unusable record"},
	{name: "internal/command", layer: 2, shared: true,
		above: "model defines the values that a command's outcome is judged by"},
	{name: "internal/ruleevent", layer: 2, shared: true,
		above: "model defines the events that this package names"},
	{name: "internal/text/dialect", layer: 2,
		above:  "domain types do not depend on how other programs write their logs",
		beside: "the lines of other programs become events above; the tree and the wire form see only those"},
	{name: "internal/text/sheet", layer: 2,
		above:  "model defines the table that a workbook is converted to",
		beside: "a workbook is read into a table; the wire form, the live tree, identity and decisions come from elsewhere"},
	{name: "internal/logging", layer: 2,
		above:  "words are not logged by themselves",
		beside: "whoever logs is handed a logger, and does not ask where its lines go"},
	{name: "internal/text/yamlfile", layer: 2,
		above:  "the words are there before anybody writes them into a file",
		beside: "a file is read into words; the wire form, the live tree, identity and decisions come from elsewhere"},
	{name: "proto", layer: 2,
		above:  "the vocabulary must not know how it is written on the wire: old and new wire forms live side by side, values do not",
		beside: "protobuf stays at the wire: the live tree, identity and access decide on parsed model types, never on messages from outside"},
	{name: "tree", layer: 2,
		above:  "words do not depend on the state that is described with them",
		beside: "the live tree is fed and read by those above; coding, identity and decisions must be testable without one"},
	{name: "pki", layer: 2,
		above:  "names of nodes are vocabulary, proof of them is not",
		beside: "who somebody is gets decided before, and apart from, what he may do and what the tree holds"},
	{name: "internal/net/connlimit", layer: 2,
		above:  "words are not sent by anybody",
		beside: "it counts connections and what they send; who somebody is, and what that allows, is found out by others, who say so"},
	{name: "access", layer: 2,
		above:  "words carry no opinion about who may use them",
		beside: "the one decider is asked by those who serve; if the tree or the wire form asked as well, there would be a second place that decides"},

	{name: "internal/net/egress", layer: 2,
		above:  "domain types open no connections",
		beside: "it checks addresses against the list it is given; whose list applies is decided above"},

	{name: "internal/condition", layer: 2,
		above:  "words mean the same whatever somebody asks of them",
		beside: "it decides on what it is handed; what somebody may see was decided before, and where events come from is of no matter"},

	{name: "store/eventlog/columnar", layer: 2,
		above:  "domain types do not depend on how events are compressed",
		beside: "it turns rows into bytes and back; what a row means, and who may read it, is decided above"},

	{name: "internal/help", layer: 3,
		above:  "domain types do not depend on the pages that describe them",
		beside: "the manual is the same for every caller, and nothing that a node decides depends on it"},
	{name: "internal/net/capool", layer: 3, shared: true,
		above: "the identity of nodes does not depend on the CAs that users name in settings"},
	{name: "internal/net/httpclient", layer: 3,
		above:  "the live tree, identity and access decisions make no HTTP requests",
		beside: "storage, subscriptions and file formats make no HTTP requests"},
	{name: "internal/prometheus/promrules", layer: 3,
		above:  "domain types do not depend on another product's rule files",
		beside: "it writes a settings file as text; storage and the reader of settings files need no Prometheus"},
	{name: "internal/prometheus/promparser", layer: 3, shared: true,
		above: "domain types and the YAML reader do not depend on another product's query language"},
	{name: "internal/prometheus/relabeling", layer: 3, shared: true,
		above: "domain types and the YAML reader do not depend on another product's rules"},
	{name: "internal/prometheus/promtargets", layer: 3,
		above:  "domain types and the YAML reader do not depend on another product's service discovery",
		beside: "targets become devices above; storage and settings files see only those"},
	{name: "store", layer: 3,
		above:  "the live tree, identity and decisions are pure and quick; with a database under them they would be neither, and their tests would need a disk",
		beside: "what is followed is the live tree; what was kept comes into it first"},
	{name: "internal/logging/keptlog", layer: 3, shared: true,
		above: "logging formats lines, and does not know where they are kept"},
	{name: "internal/net/tunnel", layer: 3, shared: true,
		above: "egress checks addresses, and does not know what is sent to them"},
	{name: "tree/subscription", layer: 3,
		above:  "the tree, the wire form and decisions must not depend on who follows them",
		beside: "followers keep their positions in memory or at the other end; none needs a database"},

	{name: "devices/profiles", layer: 3,
		above:  "the wire form and the tree carry what a device is, however it was described",
		beside: "a file that says what a device has is neither stored nor followed"},

	{name: "internal/settingsfile", layer: 3,
		above:  "what a context is does not depend on which file somebody keeps it in",
		beside: "a file is compared with what a node tells of itself; it is neither stored, nor followed, nor a description of devices"},

	{name: "internal/net/connection", layer: 4, shared: true,
		above: "storage, subscriptions and file formats connect to no broker"},
	{name: "peering", layer: 4,
		above:  "what is stored and what is decided must not depend on which links there are",
		beside: "links carry what the others make; whoever needs a link of them says which by an interface, so that both run in simulation apart"},
	{name: "failover", layer: 4,
		above:  "the store applies commits and must not know whether one node or a cluster agreed on them",
		beside: "a lone node and a cluster are two implementations of one interface, which its users declare; importing failover would bind them to the first one"},
	{name: "devices", layer: 4,
		above:  "the tree and the store take samples from anybody; a driver under them would start hardware in their tests",
		beside: "links, logs and alerts see contexts and samples, never drivers"},
	{name: modulesFolder + "events/ingest", layer: 4, above: eventEngineAbove, beside: eventEngineBeside},
	{name: modulesFolder + "events/processing", layer: 4, above: eventEngineAbove, beside: eventEngineBeside},
	{name: modulesFolder + "events/rules", layer: 4, above: eventEngineAbove, beside: eventEngineBeside},

	{name: "internal/rest", layer: 4,
		above:  "what is stored, followed and decided must not depend on how it is shown to somebody",
		beside: "resources are a form of what the node's handlers answer; whoever wants something to be there as REST gives contexts settings and functions"},
	{name: "store/backup", layer: 4,
		above:  "the store says what a copy of its files is; sealing it for a person's key is one use of that among several",
		beside: "a backup is made of a node's files, whatever runs on them; links carry it as bytes that they cannot open"},
	{name: "clients", layer: 4,
		above:  "clients are for those outside; the node does nothing to itself over its own interface",
		beside: "a client shares the document with the node and nothing else, so that it can be copied out of here"},

	{name: "internal/doctor", layer: 4,
		above:  "what a machine must have is judged from outside; the parts below work or fail",
		beside: "a check is told how a part is, by whoever runs that part"},

	{name: "server", layer: 5,
		above:  "server composes one node from all parts; a part that imports it drags a whole node into its tests, and lifetimes become a circle",
		beside: "what people see is handed to server as a handler; the node runs without a console"},
	{name: "console", layer: 5,
		above:  "the console is a view of the public interface; what it alone could do would be missing there",
		beside: "the console uses the public interface, like any program; it has no way into the node around it"},

	{name: "topologies", layer: 6,
		above:  "a node knows its links, never the whole network",
		beside: "the pages describe networks, and run none"},
	{name: ".", layer: 6,
		above:  "the root package embeds the manual; a test that links it runs again after every edit to a page",
		beside: "networks run without the manual, so that an edit to a page does not repeat their tests"},

	{name: "cmd", layer: 7,
		above:  "programs are entrances; what two of them need belongs into a package below",
		beside: "each program stands alone"},
}

// The modules that parse and correlate events stand below server, so they can import no other module.
const (
	eventEngineAbove  = "the store keeps events as rows of a log and does not interpret them"
	eventEngineBeside = "parsing and correlating is one user of the log among several; the others read the log by position, too"
)

// outside lists the folders that are no part of the product.
var outside = map[string]string{
	"internal/testing/needs": "skips tests that need time, root or a program",
	"internal/testrun":       "runs the gate's tests and the suites",
	"tools/sourcetest":       "looks at the source of the others",
}

// folderOf finds the innermost folder that a package's folder lies in.
func folderOf(dir string) (found folder, known bool) {
	for _, f := range folders {
		inside := dir == f.name || strings.HasPrefix(dir, f.name+"/")
		if inside && len(f.name) > len(found.name) {
			found, known = f, true
		}
	}
	return found, known
}

// edge is one import of one of our packages by another, both named by folder.
type edge struct {
	from, to  string
	test      bool // the importing file is a test
	generated bool // the imported package is generated
}

// forbidden gives the reason why an edge must not be, or "" where it may.
func forbidden(e edge) string {
	from, known := folderOf(e.from)
	if !known {
		return fmt.Sprintf("%s has no place in the layers", e.from)
	}
	to, known := folderOf(e.to)
	if !known {
		return fmt.Sprintf("%s has no place in the layers", e.to)
	}
	switch {
	case e.test && e.from == "internal/help" && e.to == ".":
		return "" // it tests the real pages, without linking a node
	case strings.HasPrefix(e.from, commandsFolder) && e.to == ".":
		return to.above
	case strings.HasPrefix(e.from, commandsFolder):
		return forbiddenCommand(e)
	case from.name == to.name && moduleOf(e.from) != "":
		return forbiddenModule(e)
	case from.name == to.name:
		return forbiddenInside(e)
	case from.layer == to.layer:
		return to.beside
	case from.layer < to.layer:
		return to.above
	case moduleOf(e.from) != "" && moduleOf(e.to) != "":
		return forbiddenModule(e)
	case strings.HasPrefix(e.to, to.name+"/internal/"):
		return "a folder's internal packages are closed to other layers, even those that lie inside it"
	}
	return ""
}

// forbiddenInside judges an edge within one folder.
func forbiddenInside(e edge) string {
	switch {
	case e.from == e.to, strings.HasPrefix(e.from, e.to+"/"):
		return "" // a package's own outside test; child to parent
	case strings.HasPrefix(e.to, e.from+"/internal/"):
		return "" // its own inside, which the Go tool closes to all others
	case strings.HasPrefix(e.from, "store/") && strings.HasPrefix(e.to, "store/internal/"):
		return "" // SQLite and file formats, which the node's database, the event log and mirrors share
	case e.from == "store" && e.to == "store/mirror":
		return "" // an epoch's change numbers begin above those of all mirrors
	case strings.HasPrefix(e.from, "devices/") && strings.HasPrefix(e.to, "devices/internal/"):
		return "" // code that several drivers share, and that the scheduler does not need
	case strings.HasPrefix(e.from, "topologies/") && strings.HasPrefix(e.to, "topologies/internal/"):
		return "" // simulated devices, which the demo, the benchmarks and the trials share
	case e.from == "server/moduletest" && strings.HasPrefix(e.to, modulesFolder):
		return "" // it assembles a small node, as server does
	case e.generated:
		return "" // generated messages contain each other, and what converts them stands above them
	case e.test && strings.HasPrefix(e.to, e.from+"/"):
		return "" // a test tries the whole with its parts
	case e.test && strings.HasSuffix(e.to, "test") && strings.HasPrefix(e.from, path.Dir(e.to)+"/"):
		return "" // the conformance suite that lies beside the implementations
	}
	return "parts of one folder know the folder around them and not each other; what they share belongs into the parent"
}

const commandsFolder = "cmd/banyan/internal/"

var (
	// commandGroups are the packages of commands below commandsFolder.
	commandGroups = []string{
		"contexts", "access", "events", "federation", "timeseries", "collection",
		"alerting", "reporting", "workflows", "admin",
	}
	// linkNode are the packages below commandsFolder that may depend on server.
	linkNode = []string{"access", "collection", "admin", "setup"}
)

// forbiddenCommand judges an import by a package below commandsFolder.
func forbiddenCommand(e edge) string {
	from := strings.TrimPrefix(e.from, commandsFolder)
	to, sibling := strings.CutPrefix(e.to, commandsFolder)
	needsNode := e.to == "server" || e.to == "topologies" || sibling && slices.Contains(linkNode, to)

	switch {
	case e.from == e.to:
		return "" // a package's own outside test
	case sibling && slices.Contains(commandGroups, to):
		return "only main assembles commands; what two groups share belongs in cli"
	case needsNode && !slices.Contains(linkNode, from):
		return "each test binary that links a whole node adds about 20 s to the gate; use the API"
	case !sibling:
		return "" // cmd is the top layer
	case slices.Contains(commandGroups, from):
		return "" // all commands share cli's client, output and exit codes; other siblings do their work
	case from == "cli" && to == "historyfile":
		return "" // flags accept the same forms of time as imported files
	}
	return forbiddenInside(e)
}

func TestLayers(t *testing.T) {
	files := readModule(t)
	generated := map[string]bool{}
	for _, file := range files {
		if file.generated {
			generated[file.dir] = true
		}
	}
	for _, file := range files {
		if !file.generated {
			generated[file.dir] = false
		}
		if _, known := folderOf(file.dir); !known && outside[file.dir] == "" {
			t.Errorf("%s: the folder has no place in the layers; give it one in tools/sourcetest/layers_test.go and in ARCHITECTURE.md", file.path)
		}
	}
	for _, file := range files {
		for _, imported := range file.imports {
			to, ours := strings.CutPrefix(imported, module+"/")
			if imported == module {
				to, ours = ".", true
			}
			if !ours {
				continue
			}
			if to == "internal/testing/needs" {
				if !file.test && outside[file.dir] == "" {
					t.Errorf("%s imports %s, which is for tests only", file.path, imported)
				}
				continue
			}
			if outside[file.dir] != "" {
				if to != "internal/testplan" {
					t.Errorf("%s imports %s: %s uses no part of the product", file.path, imported, file.dir)
				}
				continue
			}
			if reason := forbidden(edge{file.dir, to, file.test, generated[to]}); reason != "" {
				t.Errorf("%s imports %s: %s", file.path, imported, reason)
			}
		}
	}
}

// TestForbidden tests the rule itself, so that it cannot silently stop matching.
func TestForbidden(t *testing.T) {
	tests := []struct {
		edge
		allowed bool
	}{
		{edge{from: "server", to: "model"}, true},
		{edge{from: "server/api", to: "peering"}, true},
		{edge{from: "cmd/banyan", to: "topologies"}, true},
		{edge{from: "model", to: "tree"}, false},
		{edge{from: "model", to: "tree", test: true}, false},
		{edge{from: "tree", to: "server"}, false},
		{edge{from: "tree", to: "proto"}, false},
		{edge{from: "tree", to: "proto/linkv1", generated: true}, false},
		{edge{from: "peering", to: "failover"}, false},
		{edge{from: "peering", to: "failover", test: true}, false},
		{edge{from: "server", to: "console"}, false},
		{edge{from: "store", to: "elsewhere"}, false},
		{edge{from: "elsewhere", to: "model"}, false},
		{edge{from: "internal/condition", to: "internal/invalid"}, true},
		{edge{from: "model", to: "internal/invalid"}, false},
		{edge{from: "internal/invalid", to: "tree"}, false},
		{edge{from: "tree", to: "internal/net/httpclient"}, false},
		{edge{from: "server", to: "internal/unlisted"}, false},
		{edge{from: "cmd/banyan", to: "."}, true},
		{edge{from: "cmd/banyan/internal/admin", to: "."}, false},
		{edge{from: "server", to: ".", test: true}, false},
		{edge{from: "modelling", to: "model"}, false},

		{edge{from: "devices/snmp", to: "devices/profiles"}, true},
		{edge{from: "devices/profiles", to: "devices"}, false},
		{edge{from: "tree", to: "tree/subscription", test: true}, false},
		{edge{from: "store/backup", to: "store/eventlog"}, true},
		{edge{from: "store/backup", to: "store/internal/sqlite"}, false},
		{edge{from: "store/eventlog/columnar", to: "store/eventlog"}, false},
		{edge{from: "server/internal/events/correlation", to: "server/internal/events/rules"}, true},
		{edge{from: "server/internal/core/subjects", to: "server/internal/events/rules"}, false},
		{edge{from: "server/internal/events/rules", to: "server/internal/core/config"}, false},
		{edge{from: "server/internal/events/rules", to: "server/internal/events/ingest"}, false},

		{edge{from: "store", to: "store", test: true}, true},
		{edge{from: "devices/host", to: "devices"}, true},
		{edge{from: "devices", to: "devices/host"}, false},
		{edge{from: "devices", to: "devices/host", test: true}, true},
		{edge{from: "devices/host", to: "devices/simulator"}, false},
		{edge{from: "devices/host", to: "devices/simulator", test: true}, false},
		{edge{from: "devices/host", to: "devices/devicetest", test: true}, true},
		{edge{from: "devices/host", to: "devices/devicetest"}, false},
		{edge{from: "server/moduletest", to: "server/internal/core/router"}, true},
		{edge{from: "server/internal/workflows/tasks", to: "server/moduletest", test: true}, true},
		{edge{from: "server/internal/workflows/tasks", to: "server/moduletest"}, false},
		{edge{from: "store", to: "store/internal/ledger"}, true},
		{edge{from: "store/eventlog", to: "store/internal/sqlite"}, true},
		{edge{from: "store", to: "store/eventlog"}, false},
		{edge{from: "store/eventlog", to: "store/mirror"}, false},
		{edge{from: "proto", to: "proto/linkv1", generated: true}, true},
		{edge{from: "proto/linkv1", to: "proto/valuev1", generated: true}, true},
		{edge{from: "proto", to: "proto/other"}, false},

		{edge{from: "cmd/banyan", to: "cmd/banyan/internal/events"}, true},
		{edge{from: "cmd/banyan/internal/events", to: "cmd/banyan/internal/cli"}, true},
		{edge{from: "cmd/banyan/internal/admin", to: "cmd/banyan/internal/setup"}, true},
		{edge{from: "cmd/banyan/internal/admin", to: "topologies"}, true},
		{edge{from: "cmd/banyan/internal/events", to: "cmd/banyan/internal/alerting"}, false},
		{edge{from: "cmd/banyan/internal/cli", to: "cmd/banyan/internal/events"}, false},
		{edge{from: "cmd/banyan/internal/historyfile", to: "cmd/banyan/internal/cli"}, false},
		{edge{from: "cmd/banyan/internal/cli", to: "server"}, false},
		{edge{from: "cmd/banyan/internal/events", to: "server", test: true}, false},
		{edge{from: "cmd/banyan/internal/events", to: "cmd/banyan/internal/setup"}, false},
	}
	for _, test := range tests {
		if reason := forbidden(test.edge); (reason == "") != test.allowed {
			t.Errorf("%+v: got reason %q, want allowed %v", test.edge, reason, test.allowed)
		}
	}
}

// TestEveryForbiddenEdgeHasAReason checks that each layering rule has a reason. A rule without one is
// dropped as soon as it is in somebody's way.
func TestEveryForbiddenEdgeHasAReason(t *testing.T) {
	seen := map[string]bool{}
	for _, from := range folders {
		if seen[from.name] {
			t.Errorf("%s stands twice in the layers", from.name)
		}
		seen[from.name] = true
		for _, to := range folders {
			if from.layer > to.layer || from.name == to.name || from.layer == to.layer && to.shared {
				continue
			}
			if forbidden(edge{from: from.name, to: to.name}) == "" {
				t.Errorf("no reason is given why %s must not import %s", from.name, to.name)
			}
		}
	}
}
