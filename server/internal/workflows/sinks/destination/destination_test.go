package destination

import (
	"crypto/tls"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"math"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"

	natsserver "github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"github.com/parquet-go/parquet-go"
	"github.com/twmb/franz-go/pkg/kfake"
)

const oddText = "a \"b\"\n\x00 \\u0000 ü'); --"

var testLayout = Layout{{"id", Text}, {"time", Time}, {"message", Text}, {"count", Integer}, {"value", Float}, {"fields", JSON}, {"raw", Bytes}}

// testRecords have the IDs 0 to count-1, and three keys.
func testRecords(count int) []Record {
	records := make([]Record, count)
	for i := range records {
		records[i] = Record{Key: fmt.Sprint("key", i%3), Values: []model.Value{
			model.String(fmt.Sprint(i)), model.Instant(1_700_000_000_123_456_000), model.String(oddText), model.Int64(int64(i)),
			model.Float64(0.5), model.String(`{"a":true}`), {},
		}}
	}
	return records
}

// withOversized appends a record with the ID "large" that no broker takes.
func withOversized(records []Record) []Record {
	return append(records, Record{Key: "key0", Values: []model.Value{model.String("large"), {}, model.String(strings.Repeat("\x01", 200_000))}})
}

// serverTLS returns a certificate for 127.0.0.1, and the same in PEM.
func serverTLS() (*tls.Config, string) {
	s := httptest.NewTLSServer(nil)
	s.Close()
	return &tls.Config{Certificates: s.TLS.Certificates}, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.Certificate().Raw}))
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantError(t *testing.T, err error, part string) {
	t.Helper()
	if err == nil || !strings.Contains(strings.ToLower(err.Error()), part) {
		t.Errorf("got the error %v, want one with %q", err, part)
	}
}

func TestRecordAsJSON(t *testing.T) {
	r := testRecords(8)[7]
	r.Values[2], r.Values[4], r.Values[6] = model.Value{}, model.Float64(math.NaN()), model.Bytes([]byte{0xff})
	const want = `{"id":"7","time":"2023-11-14T22:13:20.123456Z","count":7,"value":"NaN","fields":{"a":true},"raw":"/w=="}`
	if got := string(testLayout.AppendJSON(nil, &r)); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestBadSettingsAreNamed(t *testing.T) {
	at := func(addresses ...string) Server { return Server{Addresses: addresses, Username: "u", TLS: true} }
	good := at("127.0.0.1:1")
	refusal := func(_ Destination, err error) error { return err }
	for i, c := range []struct {
		setting string
		err     error
	}{
		{"address", refusal(Kafka(at(), "t", "plain"))},
		{"address", refusal(Kafka(at("127.0.0.1"), "t", "plain"))},
		{"address", refusal(NATS(at("127.0.0.1:70000"), "s", "", ""))},
		{"address", refusal(Postgres(at("postgres://u:hush@127.0.0.1:1"), "d", "t"))},
		{"address", refusal(Postgres(at("/nowhere:1"), "d", "t"))},
		{"topic", refusal(Kafka(good, "a b", "plain"))},
		{"mechanism", refusal(Kafka(good, "t", "gssapi"))},
		{"subject", refusal(NATS(good, "banyan.>", "", ""))},
		{"subject", refusal(NATS(good, "$JS.API.INFO", "", ""))},
		{"table", refusal(Postgres(good, "d", `t"; DROP TABLE t`))},
		{"database", refusal(Postgres(good, "", "t"))},
		{"ca", refusal(NATS(Server{Addresses: good.Addresses, TLS: true, CA: "ca.pem"}, "s", "", ""))},
		{"certificate", refusal(NATS(Server{Addresses: good.Addresses, TLS: true, Key: "hush"}, "s", "", ""))},
		{"tls", refusal(NATS(Server{Addresses: good.Addresses, CA: "x"}, "s", "", ""))},
		{"directory", refusal(Parquet(Files{Directory: "export"}))},
	} {
		if model.KindOf(c.err) != model.KindInvalid || !strings.Contains(c.err.Error(), c.setting+": ") || strings.Contains(c.err.Error(), "hush") {
			t.Errorf("case %d: got %v, want a refusal of %s", i, c.err, c.setting)
		}
	}
}

func openKafka(t *testing.T, server Server, mechanism string) (Writer, error) {
	d, err := Kafka(server, "events", mechanism)
	check(t, err)
	return d.Open(t.Context(), &testLayout)
}

func TestKafkaSignIn(t *testing.T) {
	t.Parallel()
	for _, mechanism := range []string{"plain", "scram-sha-256", "scram-sha-512"} {
		cluster, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "events"), kfake.EnableSASL(), kfake.Superuser(strings.ToUpper(mechanism), "banyan", "hush"))
		check(t, err)
		t.Cleanup(cluster.Close)
		server := Server{Addresses: cluster.ListenAddrs(), Username: "banyan", Password: "wrong"}
		if _, err = openKafka(t, server, mechanism); err == nil {
			t.Fatalf("%s: a wrong password was not reported", mechanism)
		}
		server.Password = "hush"
		w, err := openKafka(t, server, mechanism)
		check(t, err)
		t.Cleanup(w.Close)
		_, err = w.Write(t.Context(), testRecords(1))
		check(t, err)
	}
}

func TestKafkaReadByKcat(t *testing.T) {
	needs.Program(t, "kcat")
	t.Parallel()
	config, ca := serverTLS()
	cluster, err := kfake.NewCluster(kfake.NumBrokers(2), kfake.SeedTopics(4, "events"), kfake.TLS(config))
	check(t, err)
	defer cluster.Close()
	server := Server{Addresses: cluster.ListenAddrs(), TLS: true}
	_, err = openKafka(t, server, "plain")
	wantError(t, err, "certificate")
	server.CA = ca
	w, err := openKafka(t, server, "plain")
	check(t, err)
	defer w.Close()
	const count = 2500
	if o, err := w.Write(t.Context(), withOversized(testRecords(count))); err != nil || !slices.Equal(refused(o), []int{count}) {
		t.Fatalf("refused %v, error %v", o.Refused, err)
	}

	caFile := filepath.Join(t.TempDir(), "ca.pem")
	check(t, os.WriteFile(caFile, []byte(ca), 0o600))
	kcat := exec.CommandContext(t.Context(), "kcat", "-C", "-b", server.Addresses[0], "-t", "events", "-e", "-q", "-f", `%k %h %s\n`,
		"-X", "security.protocol=ssl", "-X", "ssl.ca.location="+caFile)
	var problems strings.Builder
	kcat.Stderr = &problems
	output, err := kcat.Output()
	if err != nil {
		t.Fatalf("kcat, which tools/peers installs: %v: %s", err, &problems)
	}
	seen := map[string]int{} // by key
	for line := range strings.Lines(string(output)) {
		parts := strings.SplitN(line, " ", 3)
		var got struct {
			ID, Message string
			Count       int
		}
		check(t, json.Unmarshal([]byte(parts[2]), &got))
		if parts[1] != "id="+got.ID || got.Message != oddText || got.Count/3 != seen[parts[0]] {
			t.Fatalf("message %d of its key is %s", seen[parts[0]], line)
		}
		seen[parts[0]]++
	}
	if got := seen["key0"] + seen["key1"] + seen["key2"]; got != count {
		t.Errorf("kcat read %d messages, want %d", got, count)
	}
}

func TestJetStreamStoresEachRecordOnceInOrder(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	config, ca := serverTLS()
	broker, err := natsserver.NewServer(&natsserver.Options{
		Host: "127.0.0.1", Port: natsserver.RANDOM_PORT, JetStream: true, StoreDir: t.TempDir(), NoLog: true, NoSigs: true,
		Username: "banyan", Password: "hush", TLSConfig: config, TLSTimeout: 30, AuthTimeout: 30,
	})
	check(t, err)
	broker.Start()
	defer broker.WaitForShutdown()
	defer broker.Shutdown()
	if !broker.ReadyForConnections(time.Minute) {
		t.Fatal("nats-server does not start")
	}
	open := func(password string) (Writer, error) {
		d, err := NATS(Server{Addresses: []string{broker.Addr().String()}, TLS: true, CA: ca, Username: "banyan", Password: password}, "banyan.events", "", "")
		check(t, err)
		w, err := d.Open(t.Context(), &testLayout)
		if err == nil {
			t.Cleanup(w.Close)
		}
		return w, err
	}
	_, err = open("wrong")
	wantError(t, err, "authorization")
	w, err := open("hush")
	check(t, err)
	records := testRecords(2500)
	_, err = w.Write(t.Context(), records[:1])
	wantError(t, err, "no jetstream stream takes the subject banyan.events")

	conn, err := nats.Connect("", nats.InProcessServer(broker), nats.UserInfo("banyan", "hush"), nats.Timeout(time.Minute))
	check(t, err)
	defer conn.Close()
	js, err := jetstream.New(conn, jetstream.WithDefaultTimeout(time.Minute))
	check(t, err)
	stream, err := js.CreateStream(t.Context(), jetstream.StreamConfig{Name: "BANYAN", Subjects: []string{"banyan.>"}, Duplicates: time.Hour})
	check(t, err)
	w, err = open("hush")
	check(t, err)
	_, err = w.Write(t.Context(), records[:1500])
	check(t, err)
	// The caller repeats from an earlier position, as after a crash.
	if o, err := w.Write(t.Context(), withOversized(records[1200:])); err != nil || !slices.Equal(refused(o), []int{1300}) {
		t.Fatalf("refused %v, error %v", o.Refused, err)
	}
	info, err := stream.Info(t.Context())
	check(t, err)
	if int(info.State.Msgs) != len(records) {
		t.Fatalf("the stream has %d messages, want %d", info.State.Msgs, len(records))
	}
	for i := range records {
		m, err := stream.GetMsg(t.Context(), uint64(i+1))
		check(t, err)
		if m.Header.Get("Nats-Msg-Id") != records[i].ID() || !slices.Equal(m.Data, testLayout.AppendJSON(nil, &records[i])) {
			t.Fatalf("message %d is %s", i+1, m.Data)
		}
	}
	broker.Shutdown()
	if _, err = w.Write(t.Context(), records[:1]); err == nil {
		t.Error("a write succeeded without a server")
	}
}

func TestParquetFilesAppearWhole(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	var full error
	open := func() Writer {
		d, err := Parquet(Files{Directory: dir, Name: "out", Owner: "node/1", Now: time.Now, Writable: func() error { return full }})
		check(t, err)
		w, err := d.Open(t.Context(), &testLayout)
		check(t, err)
		t.Cleanup(w.Close)
		return w
	}
	files := func(pattern string) []string {
		found, err := filepath.Glob(filepath.Join(dir, pattern))
		check(t, err)
		return found
	}
	records := testRecords(3000)
	_, err := open().Write(t.Context(), records) // and then it crashes
	check(t, err)
	if found := files("*.parquet"); len(found) > 0 {
		t.Fatalf("an unfinished file is visible: %v", found)
	}
	w := open()
	check(t, w.Flush())
	for part := range slices.Chunk(records, 1000) {
		_, err = w.Write(t.Context(), part)
		check(t, err)
	}
	full = errors.New("the disk is nearly full")
	_, err = w.Write(t.Context(), records)
	wantError(t, err, "nearly full")
	check(t, w.Flush())
	if found := files("*"); len(found) != 1 {
		t.Fatalf("the directory has %v, want one file", found)
	}
	type row struct {
		ID      string    `parquet:"id,optional"`
		Time    time.Time `parquet:"time,optional,timestamp(microsecond)"`
		Message string    `parquet:"message,optional"`
		Count   int64     `parquet:"count,optional"`
		Value   float64   `parquet:"value,optional"`
		Raw     *string   `parquet:"raw,optional"`
	}
	rows, err := parquet.ReadFile[row](files("out-*.parquet")[0])
	check(t, err)
	if len(rows) != len(records) {
		t.Fatalf("%d rows, want %d", len(rows), len(records))
	}
	for i, r := range rows {
		if r.ID != fmt.Sprint(i) || r.Count != int64(i) || r.Message != oddText || r.Value != 0.5 || r.Raw != nil || r.Time.UnixMicro() != 1_700_000_000_123_456 {
			t.Fatalf("row %d is %+v", i, r)
		}
	}
}
