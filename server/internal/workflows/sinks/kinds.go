package sinks

import (
	"cmp"
	"context"
	"os"
	"slices"
	"strings"
	"time"

	"banyan/access"
	"banyan/internal/sys/sandbox"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/runas"
	"banyan/server/internal/events/eventrecorder"
	"banyan/server/internal/events/search"
	"banyan/server/internal/timeseries/history"
	"banyan/server/internal/workflows/sinks/destination"
	"banyan/tree"
)

const (
	kindKafka    = "kafka-sink"
	kindNATS     = "nats-sink"
	kindPostgres = "postgres-sink"
	kindParquet  = "parquet-sink"

	maxSinks = 64
)

// What a sink can send: the values of the setting data.
const (
	dataEvents   = "events"
	dataAlerts   = "alerts"
	dataAlertLog = "alert-log"
	dataHistory  = "history"
)

// settings gives the value of a setting by its name.
type settings = func(name string) model.Value

func setting(name string, means model.Meaning, value model.Value, description string) model.Setting {
	return model.Setting{Name: name, Means: means, Type: value.Type(), Default: value, Right: model.RightAdminister, Description: description}
}

func text(name string, means model.Meaning, description string) model.Setting {
	return model.Setting{Name: name, Means: means, Type: model.TypeString, Right: model.RightAdminister, Description: description}
}

func secret(name, description string) model.Setting {
	s := text(name, model.Plain, description)
	s.Secret = true
	return s
}

// Only enabled can be set with the right configure. All other settings decide what leaves the node, or
// where its secrets go, so they need administer, and whoever sets one becomes the author.
var commonSettings = []model.Setting{
	setting("data", model.Plain, model.String(dataEvents), "What is sent: events, alerts, history or alert-log. It cannot be changed later."),
	setting("start", model.Plain, model.String("oldest"), "Where a new sink begins: oldest or now. It cannot be changed later."),
	text("path", model.HoldsSubtrees, "Events and alerts: only those of contexts at or below this path."),
	text("where", model.HoldsCode, `Events and alerts: only those that meet this CEL condition, like severity >= warning.`),
	setting("paths", model.HoldsPathList, model.String("/**"), "History: patterns of contexts, separated by commas."),
	setting("variables", model.Plain, model.String("*"), "History: names of variables, separated by commas; * stands for any text."),
	setting("max_series", model.Plain, model.Int64(history.DefaultMaxSeries), "History: how many variables are selected at most."),
	model.EmptyOption("every", model.Plain, model.TypeDuration, "How often new records are sent, 100ms to 24h. By default 1s, for history 30s, and for Parquet files 5m.").ForAdministrators(),
	model.Option("enabled", model.Plain, model.Bool(true), "False pauses the sink. It keeps its position."),
}

var serverSettings = []model.Setting{
	text("address", model.HoldsAddress, "HOST:PORT, or several separated by commas."),
	setting("tls", model.Safeguard, model.Bool(true), "Whether the connection is encrypted and the server's certificate verified."),
	text("username", model.HoldsAddress, "The user to sign in as."),
	secret("password", "The user's password."),
	text("ca", model.Plain, "CA certificates in PEM to trust instead of the system's."),
	text("certificate", model.Plain, "A client certificate in PEM."),
	secret("key", "The client certificate's private key in PEM."),
}

func schemaOf(kind, description string, form model.Form, own ...[]model.Setting) model.Schema {
	schema := model.Schema{Kind: kind, Description: description, Variables: variables, Settings: slices.Concat(slices.Concat(own...), commonSettings, runas.Settings)}
	schema.Traits = model.Traits{
		Status: model.ByServiceState, Sends: model.SendsData, Stops: "its records are no longer sent",
		Tenants: model.Refused, Displays: model.ShowsState, Undo: model.Allowed, Watches: true,
	}
	schema.Form = slices.Concat(form, commonForm)
	if kind != kindParquet { // files refuse no record
		schema.Functions = functions
	}
	return schema
}

var schemas = []model.Schema{
	schemaOf(kindPostgres, "Inserts events, alerts or history into a PostgreSQL table, each exactly once.", postgresForm, serverSettings, []model.Setting{
		setting("database", model.HoldsAddress, model.String("banyan"), "The database, which must exist."),
		text("table", model.HoldsAddress, "NAME or SCHEMA.NAME; it is created if missing. By default banyan_events, banyan_alerts and so on."),
	}),
	schemaOf(kindKafka, "Sends events, alerts or history to a Kafka topic, as JSON.", kafkaForm, serverSettings, []model.Setting{
		text("topic", model.HoldsAddress, "By default banyan.events, banyan.alerts and so on."),
		setting("mechanism", model.Plain, model.String("scram-sha-512"), "SASL mechanism, used with a username: scram-sha-512, scram-sha-256 or plain."),
	}),
	schemaOf(kindNATS, "Sends events, alerts or history to a NATS JetStream stream, as JSON.", natsForm, serverSettings, []model.Setting{
		text("subject", model.HoldsAddress, "A stream must take it. By default banyan.events, banyan.alerts and so on."),
		secret("token", "A token, instead of username and password."),
		secret("credentials", "The content of a .creds file, instead of username and password."),
	}),
	schemaOf(kindParquet, "Writes events, alerts or history to Parquet files on the node's host.", parquetForm, []model.Setting{model.TextOption("directory", model.HoldsAddress, "An existing directory of the node's host.").AtItsNode()}),
}

func isSink(kind string) bool {
	return slices.ContainsFunc(schemas, func(s model.Schema) bool { return s.Kind == kind })
}

// spec holds the validated settings of a sink.
type spec struct {
	data        string
	every       time.Duration
	timeSlice   time.Duration // how long a round of events goes on before its position is stored
	filter      search.Filter
	destination destination.Destination
}

func (m *sinks) specOf(kind string, path model.Path, id model.ContextID, get settings) (*spec, error) {
	s := &spec{data: get("data").Text(), every: time.Second, timeSlice: time.Second}
	if err := s.parseSelection(get); err != nil {
		return nil, err
	}
	if kind == kindParquet {
		s.every, s.timeSlice = 5*time.Minute, 10*time.Second
	}
	if s.every = cmp.Or(get("every").Duration(), s.every); s.every < 100*time.Millisecond || s.every > 24*time.Hour {
		return nil, model.Errorf(model.KindInvalid, "every must be between 100ms and 24h")
	}
	if start := get("start").Text(); start != "oldest" && start != "now" {
		return nil, model.Errorf(model.KindInvalid, "start must be oldest or now")
	}

	var err error
	switch name := "banyan." + s.data; kind {
	case kindKafka:
		s.destination, err = destination.Kafka(serverOf(get), cmp.Or(get("topic").Text(), name), strings.ToLower(get("mechanism").Text()))
	case kindNATS:
		s.destination, err = destination.NATS(serverOf(get), cmp.Or(get("subject").Text(), name), get("token").Text(), get("credentials").Text())
	case kindPostgres:
		table := cmp.Or(get("table").Text(), "banyan_"+strings.ReplaceAll(s.data, "-", "_"))
		s.destination, err = destination.Postgres(serverOf(get), get("database").Text(), table)
	default:
		dir := get("directory").Text()
		s.destination, err = destination.Parquet(destination.Files{Directory: dir, Name: path.Base(), Owner: id.String(), Now: m.Now, Writable: func() error { return writable(dir) }})
	}
	return s, err
}

// parseSelection validates which data is selected. A filter for another type of data is refused,
// because ignoring it would send more than was intended.
func (s *spec) parseSelection(get settings) error {
	switch s.data {
	case dataHistory:
		if get("path").Text() != "" || get("where").Text() != "" {
			return &model.Error{Kind: model.KindInvalid, Detail: "path and where do not apply to history", Remedy: "use paths and variables"}
		}
		s.every = 30 * time.Second
		return history.CheckFeed(get)
	case dataEvents, dataAlerts, dataAlertLog:
		if get("paths").Text() != "/**" || get("variables").Text() != "*" {
			return &model.Error{Kind: model.KindInvalid, Detail: "paths and variables apply only to history", Remedy: "use path and where"}
		}
		filter, err := search.ParseFilter(&apiv1.EventFilter{Path: get("path").Text(), Where: get("where").Text()})
		if err == nil {
			s.filter = *filter
		}
		return err
	}
	return model.Errorf(model.KindInvalid, "data must be events, alerts, history or alert-log")
}

func serverOf(get settings) destination.Server {
	return destination.Server{
		Addresses: controller.SplitList(get("address").Text()), TLS: get("tls").Bool(), CA: get("ca").Text(),
		Certificate: get("certificate").Text(), Key: get("key").Text(), Username: get("username").Text(), Password: get("password").Text(),
	}
}

// writable refuses further files before they use up the space for the node's own data, which may be
// on the same disk.
func writable(dir string) error {
	if free, size, reserve := eventrecorder.DiskRoom(dir); size > 0 && free < 2*reserve {
		return model.Errorf(model.KindExhausted, "the disk of %s is nearly full: its last %d MB are left free", dir, 2*reserve/1e6)
	}
	return nil
}

// withSecrets returns the settings of a stored sink with its secrets decrypted, and the secrets alone.
func (m *sinks) withSecrets(ctx context.Context, c *tree.Context) (settings, map[string]model.Value, error) {
	secrets := map[string]model.Value{}
	for _, s := range c.Schema.Settings {
		if s.Secret {
			value, err := m.Store.Secret(ctx, c.ID, s.Name)
			if err != nil {
				return nil, nil, err
			}
			secrets[s.Name] = value
		}
	}
	return func(name string) model.Value {
		if value, is := secrets[name]; is {
			return value
		}
		return c.SettingNamed(name)
	}, secrets, nil
}

// Check validates a sink, and makes whoever changes it its author.
func (m *sinks) Check(ctx context.Context, p *controller.Proposal) error {
	if p.Op == controller.OpRemove {
		return nil
	}
	if err := cmp.Or(runas.RefuseGiven(p), checkPlace(p), checkDirectory(p)); err != nil {
		return err
	}
	if p.At != nil && !slices.ContainsFunc(p.Settings, func(a model.Argument) bool { return a.Name != "enabled" }) {
		return nil
	}

	for _, name := range []string{"data", "start"} {
		if p.At != nil && !p.After(name).Equal(p.At.SettingNamed(name)) {
			return &model.Error{Kind: model.KindInvalid, Detail: name + " cannot be changed, because the sink's position depends on it", Remedy: "create another sink"}
		}
	}
	get := func(name string) model.Value {
		if _, given := p.Given(name); given || name != "key" || p.At == nil {
			return p.After(name)
		}
		key, _ := m.Store.Secret(ctx, p.At.ID, name) // one that cannot be read is asked for again
		return key
	}
	if _, err := m.specOf(p.Schema.Kind, p.Path, model.ContextID{}, get); err != nil {
		return err
	}
	return runas.Sign(p)
}

func checkPlace(p *controller.Proposal) error {
	if p.Path.Parent() != root {
		return controller.Misplaced(p.Schema.Kind, root)
	}
	if p.Op == controller.OpCreate && len(sinksIn(p.Tree)) >= maxSinks {
		return model.Errorf(model.KindExhausted, "a node has at most %d sinks", maxSinks)
	}
	return nil
}

// checkDirectory asks for the same right as backup_dir does, since both write to the host.
func checkDirectory(p *controller.Proposal) error {
	dir, given := p.Given("directory")
	if !given {
		return nil
	}
	system := access.Entity{Path: controller.SystemPath, Kind: controller.KindNode, Local: true}
	if !p.Rights.Decide(access.Question{Principal: p.By, Entity: system, Need: model.RightAdminister, Acting: true}).Allowed {
		return model.Errorf(model.KindDenied, "choosing a directory of the host needs the right administer on %s", controller.SystemPath)
	}
	if at, err := os.Stat(dir.Text()); err != nil || !at.IsDir() {
		return &model.Error{
			Kind: model.KindInvalid, Detail: "directory: there is no directory " + dir.Text() + " on this node's host, or the node may not see it",
			Remedy: cmp.Or(sandbox.Hint(dir.Text(), err), "create it as the user that the node runs as"),
		}
	}
	return nil
}

func sinksIn(t controller.View) []tree.Context {
	return slices.DeleteFunc(controller.DirectlyBelow(t, root), func(c tree.Context) bool { return !isSink(c.Schema.Kind) })
}
