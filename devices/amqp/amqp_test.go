package amqp

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
	"banyan/internal/text/charset"
	"banyan/model"

	amqp091 "github.com/rabbitmq/amqp091-go"
)

// rabbit is a RabbitMQ server with a port mapper of its own, both on loopback.
type rabbit struct {
	plain, secure, ca string
	channel           *amqp091.Channel
	kill              func()
}

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// daemon runs a program in a process group, which the returned function and the end of the test kill.
func daemon(t *testing.T, environment []string, program string, arguments ...string) (kill func()) {
	var output strings.Builder
	command := exec.Command(program, arguments...)
	command.Env, command.Stdout, command.Stderr, command.WaitDelay = append(os.Environ(), environment...), &output, &output, 5*time.Second
	command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	must(t, command.Start())
	kill = func() {
		if command.ProcessState == nil {
			_, _ = syscall.Kill(-command.Process.Pid, syscall.SIGKILL), command.Wait()
		}
	}
	t.Cleanup(func() {
		kill()
		if t.Failed() {
			t.Log(output.String())
		}
	})
	return kill
}

func startRabbit(t *testing.T) *rabbit {
	needs.Program(t, "rabbitmq-server")
	dir, authority := t.TempDir(), devicetest.NewAuthority(t)
	// RabbitMQ takes seconds to bind them, and another test would be given a port that is merely free.
	port := func() string { return strings.TrimPrefix(porttest.Reserve(t), "127.0.0.1:") }
	plain, secure, mapper := port(), port(), port()
	certificate, key := authority.Issue(time.Now().Add(-time.Hour), time.Now().Add(time.Hour), "127.0.0.1")
	for name, content := range map[string]string{
		"cert.pem": certificate, "key.pem": key, "plugins": "[].", "env.conf": "",
		"rabbitmq.conf": fmt.Sprintf("listeners.tcp.1 = 127.0.0.1:%s\nlisteners.ssl.1 = 127.0.0.1:%s\nssl_options.certfile = %s/cert.pem\n"+
			"ssl_options.keyfile = %[3]s/key.pem\ndistribution.listener.interface = 127.0.0.1\ndisk_free_limit.absolute = 1MB\n", plain, secure, dir),
	} {
		must(t, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600))
	}
	// With these two variables, the epmd that Erlang tries to start finds the port taken and exits.
	environment := []string{"ERL_EPMD_ADDRESS=127.0.0.1", "ERL_EPMD_PORT=" + mapper}
	daemon(t, environment, "epmd")
	devicetest.Eventually(t, func() error { return exec.CommandContext(t.Context(), "epmd", "-port", mapper, "-names").Run() })
	r := &rabbit{plain: "amqp://127.0.0.1:" + plain, secure: "amqps://127.0.0.1:" + secure, ca: authority.PEM}
	// The script in the PATH would switch to the system's user and directories.
	r.kill = daemon(t, append(environment, "HOME="+dir, "RABBITMQ_NODENAME=test@localhost", "RABBITMQ_DIST_PORT="+port(),
		"RABBITMQ_CONFIG_FILE="+dir+"/rabbitmq.conf", "RABBITMQ_CONF_ENV_FILE="+dir+"/env.conf", "RABBITMQ_ENABLED_PLUGINS_FILE="+dir+"/plugins",
		"RABBITMQ_MNESIA_BASE="+dir+"/data", "RABBITMQ_LOG_BASE="+dir, "RABBITMQ_LOGS=-", "ERL_CRASH_DUMP_SECONDS=0",
		"RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS=+S 1:1 +sbwt none +sbwtdcpu none +sbwtdio none",
	), "/usr/lib/rabbitmq/bin/rabbitmq-server")
	devicetest.Eventually(t, func() error {
		conn, err := amqp091.Dial(r.plain)
		if err == nil {
			t.Cleanup(func() { _ = conn.Close() })
			r.channel, err = conn.Channel()
		}
		return err
	})
	must(t, r.channel.Confirm(false))
	return r
}

func (r *rabbit) publish(t *testing.T, exchange, key string, at time.Time, bodies ...string) {
	t.Helper()
	var confirmation *amqp091.DeferredConfirmation
	for _, body := range bodies {
		var err error
		confirmation, err = r.channel.PublishWithDeferredConfirm(exchange, key, false, false, amqp091.Publishing{Body: []byte(body), Timestamp: at})
		must(t, err)
	}
	confirmation.Wait()
}

func (r *rabbit) declare(t *testing.T, queue string, arguments amqp091.Table) {
	_, err := r.channel.QueueDeclare(queue, true, false, false, false, arguments)
	must(t, err)
}

// holds waits until a queue has no consumer and a number of messages.
func (r *rabbit) holds(t *testing.T, queue string, want int) {
	t.Helper()
	devicetest.Eventually(t, func() error {
		q, err := r.channel.QueueDeclarePassive(queue, true, false, false, false, nil)
		if err != nil || q.Messages != want || q.Consumers != 0 {
			return fmt.Errorf("%+v, %w; want %d messages", q, err, want)
		}
		return nil
	})
}

func TestHeavyRabbitMQ(t *testing.T) {
	needs.Time(t)
	r := startRabbit(t)
	start := func(t *testing.T, pairs ...string) *devicetest.Running {
		driver := Driver{devicetest.Profile(t, Check, "kind: amqp\npoints:\n  level: {routing_key: tank.1, path: $.mm, scale: 0.001}\n")}
		return devicetest.Start(t, driver, append([]string{"url=" + r.secure, "ca=" + r.ca, "user=guest", "password=guest", "poll_interval=200ms", "timeout=1m"}, pairs...)...)
	}
	r.declare(t, "dead", nil)
	r.declare(t, "events", amqp091.Table{"x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead"})
	t.Run("suite", func(t *testing.T) { devicetest.Run(t, Driver{}, devices.Settings{"url": model.String(r.plain)}) })
	for setting, want := range map[string]string{"password=wrong": "password not allowed", "queue=other": "no queue", "ca=": "certificate"} {
		t.Run(setting, func(t *testing.T) {
			devicetest.Await(t, start(t, "queue=events", setting).Recorder, "last_error "+want)
		})
	}

	t.Run("acknowledged only when stored", func(t *testing.T) {
		bodies := make([]string, 1000)
		for i := range bodies {
			bodies[i] = strconv.Itoa(i)
		}
		bodies[500] = strings.Repeat("x", maxBody+1)
		full := start(t, "queue=events")
		full.Refuse(model.Errorf(model.KindExhausted, "the disk is full"))
		r.publish(t, "", "events", time.Time{}, bodies...)
		devicetest.Await(t, full.Recorder, "last_error the disk is full")
		full.Stop()
		r.holds(t, "events", 1000)

		d := start(t, "queue=events")
		devicetest.Await(t, d.Recorder, "messages 1000", "refused 1")
		d.Stop()
		for i, e := range d.Events() {
			if i != 500 && e.Message != bodies[i] || (i == 500) != (e.Name == eventRefused) {
				t.Fatalf("event %d is %s %.80q", i, e.Name, e.Message)
			}
		}
		r.holds(t, "dead", 1)
		r.holds(t, "events", 0)
	})

	t.Run("values are acknowledged only when stored", func(t *testing.T) {
		now := time.Now()
		r.declare(t, "values", amqp091.Table{"x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead"})
		full := start(t, "queue=values", "store_as=values")
		full.Refuse(model.Errorf(model.KindExhausted, "the disk is full"))
		for _, minutes := range []int{60, 1, 30, -30} {
			r.publish(t, "", "values", now.Add(-time.Duration(minutes)*time.Minute), strconv.Itoa(minutes))
		}
		devicetest.Await(t, full.Recorder, "last_error the disk is full")
		full.Stop()
		r.holds(t, "values", 4)

		d := start(t, "queue=values", "store_as=values")
		devicetest.Await(t, d.Recorder, "messages 4", "refused 1", "values:value 1 good")
		d.Stop()
		if got, want := d.At("values").History("value", now), "60 good outdated 60m, 1 good current 1m, 30 good superseded 30m"; got != want {
			t.Errorf("history got %s, want %s", got, want)
		}
		r.holds(t, "values", 0)
	})

	r.declare(t, "waited", nil)
	r.publish(t, "", "waited", time.Time{}, `{"t":1}`)
	found := start(t, "queue=waited", "store_as=values")
	devicetest.Await(t, found.Recorder, "waited:t 1 uncertain/stale")
	r.publish(t, "", "waited", time.Time{}, `{"t":2}`)
	devicetest.Await(t, found.Recorder, "waited:t 2 good")

	tank := start(t, "queue=tanks", "exchange=amq.topic", "routing_keys=pump.*, tank.*", "store_as=values", "profile=tank")
	devicetest.Await(t, tank.Recorder, "state ok")
	r.publish(t, "amq.topic", "tank.1", time.Now().Add(-time.Hour), `{"mm":500}`)
	devicetest.Await(t, tank.Recorder, "level 0.5 uncertain/stale")
	r.publish(t, "amq.topic", "tank.1", time.Now(), `{"mm":750}`)
	r.publish(t, "amq.topic", "tank.2", time.Now(), `{"mm":1}`)
	devicetest.Await(t, tank.Recorder, "refused 1", "level 0.75 good")
	r.kill()
	devicetest.Await(t, tank.Recorder, "state no-response", "level 0.75 bad/")
}

func TestHeavyBrokenPeer(t *testing.T) {
	needs.Time(t)
	r := startRabbit(t)
	r.declare(t, "events", nil)
	r.publish(t, "", "events", time.Now(), "a", "b")

	peer := devicetest.Peer{Network: "tcp", Address: strings.TrimPrefix(r.plain, "amqp://")}
	devicetest.RunWithBrokenPeer(t, Driver{}, peer, devices.Settings{"url": model.String(r.plain)})
}

func TestEventOfJSON(t *testing.T) {
	body := `{"msg":"door open","level":"WARN","time":"2026-03-04T05:06:07Z","source":"gate","door":{"id":4}}`
	e, _ := eventOf(&amqp091.Delivery{RoutingKey: "k", Body: []byte(body)}, charset.UTF8)
	got := fmt.Sprintf("%s|%s|%s|%d|%v", e.Message, e.Severity, e.Source, e.Time.Std().Unix(), e.Fields)
	if want := "door open|warning|gate|1772600767|[{amqp.routing_key k} {door.id 4}]"; got != want || string(e.Raw) != body {
		t.Errorf("got %s, want %s", got, want)
	}
}

// FuzzEvent checks that no message can block the queue with an invalid event, or lose a byte.
func FuzzEvent(f *testing.F) {
	for _, body := range []string{"", `{"":1}`, `{"amqp.routing_key":1}`, `{"a":{"b":1},"a.b":2}`, strings.Repeat("\xffa", maxBody/2), " " + strings.Repeat("a", maxBody-1)} {
		f.Add([]byte(body))
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		e, _ := eventOf(&amqp091.Delivery{RoutingKey: "k\xff", Body: body}, charset.UTF8)
		if err := e.Validate(); err != nil || e.Name == eventMessage && e.Message != string(body) && string(e.Raw) != string(body) {
			t.Errorf("%.80q: %v", body, err)
		}
	})
}
