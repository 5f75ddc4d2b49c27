package topologies

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"banyan/devices/devicetest"
	controller "banyan/internal/bacnet/simulated"
	"banyan/internal/bacnet/wire"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
	"banyan/internal/testing/waittest"
	"banyan/proto/apiv1"
	"banyan/topologies/internal/refsite"

	"github.com/eclipse/paho.golang/packets"
	"github.com/eclipse/paho.golang/paho"
	"github.com/klauspost/compress/snappy"
	"github.com/prometheus/prometheus/prompb"
	"github.com/rabbitmq/amqp091-go"
)

// This file has the equipment behind the cells of TestHeavyBlindMatrix.

// sharedServer returns a server of the matrix, which the first cell that needs it starts.
func sharedServer[T any](c *cell, name string, start func() T) T {
	if c.shared[name] == nil {
		c.shared[name] = start()
	}
	return c.shared[name].(T)
}

// write replaces a file at once.
func (m *matrix) write(name, content string) {
	m.must(os.MkdirAll(filepath.Dir(name), 0o700))
	m.must(os.WriteFile(name+".new", []byte(content), 0o700))
	m.must(os.Rename(name+".new", name))
}

func (c *cell) toFile(report string) { c.write(c.file(), report) }

// daemon runs a program until stop or the end of the test, which also end its children.
func (m *matrix) daemon(cmd *exec.Cmd) (stop func()) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	m.must(cmd.Start())
	stop = func() {
		if cmd.ProcessState == nil {
			_, _ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL), cmd.Wait()
		}
	}
	m.Cleanup(stop)
	return stop
}

func (m *matrix) dial(address string) (conn net.Conn) {
	waittest.Eventually(m, func() (err error) {
		conn, err = net.Dial("tcp", address)
		return err
	})
	m.Cleanup(func() { _ = conn.Close() })
	return conn
}

// unlessSilent discards what is written while its cell is silent.
type unlessSilent struct {
	*cell
	to io.Writer
}

func (w unlessSilent) Write(p []byte) (int, error) {
	if w.silent.Load() {
		return len(p), nil
	}
	return w.to.Write(p)
}

// proxy returns an address that leads to a TCP server, whose answers are lost once the cell is silent.
func (c *cell) proxy(server string) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	c.must(err)
	c.Cleanup(func() { _ = listener.Close() })
	go func() {
		for near, err := listener.Accept(); err == nil; near, err = listener.Accept() {
			far, err := net.Dial("tcp", server)
			if err != nil {
				_ = near.Close()
				continue
			}
			go func() {
				_, _ = io.Copy(far, near)
				_, _ = far.Close(), near.Close()
			}()
			go func() {
				_, _ = io.Copy(unlessSilent{c, near}, far)
				if !c.silent.Load() {
					_ = near.Close()
				}
			}()
		}
	}()
	return listener.Addr().String()
}

func overHTTP(c *cell) equipment {
	web := sharedServer(c, "web", func() *httptest.Server {
		web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			content, _ := os.ReadFile(filepath.Join(c.files, filepath.Base(r.URL.Path)))
			_, _ = w.Write(content)
		}))
		c.Cleanup(web.Close)
		return web
	})
	return equipment{settings: []string{"url=http://" + c.proxy(web.Listener.Addr().String()) + "/" + c.name}, say: c.toFile}
}

// overTCP asks a mail server for its banner.
func overTCP(c *cell) equipment {
	return equipment{settings: []string{"address=" + c.proxy(c.mail.address)}}
}

func overICMP(c *cell) equipment {
	host := fmt.Sprint("127.9.9.", c.index+1)
	return equipment{settings: []string{"host=" + host}, fallSilent: func() { devicetest.Firewall(c, "ip daddr "+host+" drop") }}
}

func ofKernel(c *cell) equipment {
	return equipment{say: func(verb string) { devicetest.Command(c, "ip", "link", verb, "tank0", "type", "veth") }}
}

func byProgram(c *cell) equipment {
	program := sharedServer(c, "program", func() string {
		program := filepath.Join(c.dir("berlin"), "exec", "report")
		c.write(program, "#!/bin/sh\ncat \"$1\" || sleep 600\n")
		return program
	})
	return equipment{settings: []string{"program=" + program, "arguments=" + c.file()}, say: c.toFile, fallSilent: func() { c.must(os.Remove(c.file())) }}
}

func computedFrom(input feed) equipper {
	return func(c *cell) equipment {
		device := "/devices/" + c.name
		c.inputs = append(c.inputs, c.plug(&input, device))
		e := c.equipment
		e.settings = []string{fmt.Sprintf("formulas=level = value(%q)", device+c.expand(input.watch))}
		return e
	}
}

func overModbus(c *cell) equipment {
	port, stop := porttest.ReservePort(c), func() {}
	return equipment{settings: []string{"address=" + c.proxy("127.0.0.1:"+port)}, say: func(registers string) {
		stop()
		arguments := append([]string{"../devices/modbus/testdata/server.py", "127.0.0.1", port}, strings.Fields(registers)...)
		stop = c.daemon(exec.Command("/usr/bin/python3", arguments...))
	}}
}

const (
	snmpRecording = "1.3.6.1.2.1.1.1.0|4|tank\n1.3.6.1.2.1.1.2.0|6|1.3.6.1.4.1.99999\n1.3.6.1.2.1.1.3.0|67|100000\n1.3.6.1.4.1.99999.2.1.2.2|2|1\n"
	snmpLevel     = "1.3.6.1.4.1.99999.1.0|"
	snmpColumn    = "1.3.6.1.4.1.99999.2.1.2.1|"
)

func overSNMP(c *cell) equipment {
	agent, err := refsite.NewAgent(refsite.AgentConfig{})
	c.must(err)
	c.Cleanup(agent.Close)
	say := func(recording string) {
		objects, _, err := refsite.ReadRecording(strings.NewReader(recording))
		c.must(err)
		agent.SetObjects(objects)
	}
	return equipment{settings: []string{"address=" + agent.Address()}, say: say, fallSilent: func() { agent.SetDelay(time.Hour) }}
}

func overBACnet(c *cell) equipment {
	conn, err := net.ListenPacket("udp4", "127.0.0.1:0")
	c.must(err)
	unplug := func() { _ = conn.Close() }
	c.Cleanup(unplug)
	device, level := controller.NewDevice(uint32(c.index), c.name, controller.Options{}), wire.AnalogInput.Instance(1)
	go controller.Server{Direct: device}.Serve(conn)

	changes := map[string]func(){
		"good":      func() { device.Add(level, "Level", controller.Value(wire.Real(21))) },
		"no-sensor": func() { device.Set(level, wire.Reliability, wire.Enum(1)) },
		"removed":   func() { device.Remove(level) },
		"text":      func() { device.Set(level, wire.PresentValue, wire.Text("high")) },
	}
	settings := []string{"address=" + conn.LocalAddr().String(), fmt.Sprint("instance=", c.index)}
	return equipment{settings: settings, say: func(report string) { changes[report]() }, fallSilent: unplug}
}

func overCoAP(c *cell) equipment {
	port := strconv.Itoa(porttest.ReserveLow(c, 2))
	url := "coap://127.0.0.1:" + port
	stop := c.daemon(exec.Command(needs.Program(c, "coap-server-openssl"), "-A", "127.0.0.1", "-p", port, "-d", "10"))
	client := func(arguments ...string) string {
		out, _ := exec.Command(needs.Program(c, "coap-client-openssl"), append(append([]string{"-B", "2"}, arguments...), url+"/level")...).Output()
		return strings.TrimSpace(string(out))
	}
	return equipment{settings: []string{"url=" + url}, fallSilent: stop, say: func(report string) {
		waittest.Until(c, "libcoap has the report", func() bool { return client("-m", "put", "-e", report)+client() == report })
	}}
}

// node names the cell's variable at the OPC UA server.
func (c *cell) node() string { return fmt.Sprintf("v%03d", c.index) }

func overOPCUA(c *cell) equipment {
	type plc struct {
		address string
		input   io.Writer
	}
	server := sharedServer(c, "opcua", func() plc {
		dir, port := c.TempDir(), porttest.ReservePort(c)
		cmd := exec.Command(needs.Program(c, "node"), "../devices/opcua/testdata/server/server.js", dir, port)
		cmd.Env = append(os.Environ(), "HOME="+dir, "XDG_CONFIG_HOME="+dir)
		input, err := cmd.StdinPipe()
		c.must(err)
		out, err := cmd.StdoutPipe()
		c.must(err)
		c.daemon(cmd)
		for lines := bufio.NewScanner(out); !strings.HasPrefix(lines.Text(), "fingerprint "); {
			if !lines.Scan() {
				c.Fatal("node-opcua did not start: run npm ci in devices/opcua/testdata/server")
			}
		}
		go func() { _, _ = io.Copy(io.Discard, out) }()
		return plc{"127.0.0.1:" + port, input}
	})
	return equipment{settings: []string{"url=opc.tcp://" + c.proxy(server.address), "security=none", "timeout=10s"}, say: func(report string) {
		_, err := fmt.Fprintln(server.input, c.node(), report)
		c.must(err)
	}}
}

func overPostgres(c *cell) equipment {
	server := sharedServer(c, "postgres", func() *postgres { return startPostgres(&clusterTrial{T: c.T, patience: 2 * time.Minute}) })
	url := "url=postgres://" + c.proxy("127.0.0.1:"+server.port) + "/postgres"
	return equipment{settings: []string{url, "user=banyan", "password=hush-hush", "tls=true", "ca=" + server.ca}, say: func(query string) {
		_, err := server.query(fmt.Sprintf("DROP VIEW IF EXISTS %q; CREATE VIEW %[1]q AS %s", c.name, query))
		c.must(err)
	}}
}

func overZabbix(c *cell) equipment {
	address := sharedServer(c, "zabbix", func() string {
		port, config := porttest.ReserveLow(c, 1), filepath.Join(c.files, "zabbix.conf")
		c.write(config, fmt.Sprintf("ListenIP=127.0.0.1\nListenPort=%d\nServer=127.0.0.1\nLogType=console\nAllowRoot=1\nPidFile=%s.pid\n", port, config))
		cmd := exec.CommandContext(c.Context(), needs.Program(c, "zabbix_agentd"), "-f", "-c", config)
		cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) } // so that it frees its semaphores
		c.must(cmd.Start())
		c.Cleanup(func() { _ = cmd.Wait() })
		return fmt.Sprint("127.0.0.1:", port)
	})
	return equipment{settings: []string{"address=" + c.proxy(address)}, say: c.toFile}
}

func byPush(c *cell) equipment {
	return equipment{pushes: true, say: func(report string) {
		// A value of another type is stored as bad, and the call says so.
		_, _ = c.at("berlin").Tree.Call(c.Context(), &apiv1.CallRequest{Path: c.path, Function: "push", Texts: map[string]string{"payload": report}})
	}}
}

func byLineProtocol(c *cell) equipment {
	return equipment{pushes: true, say: func(line string) {
		c.expectHTTP(http.StatusNoContent, "berlin", "POST /write?db="+c.name, line)
	}}
}

func byRemoteWrite(c *cell) equipment {
	return equipment{pushes: true, say: func(level string) {
		var request prompb.WriteRequest
		for name, text := range map[string]string{"other": "1", "level": level} {
			if number, err := strconv.ParseFloat(text, 64); err == nil {
				request.Timeseries = append(request.Timeseries, prompb.TimeSeries{
					Labels:  []prompb.Label{{Name: "__name__", Value: name}, {Name: "job", Value: "tank"}},
					Samples: []prompb.Sample{{Value: number, Timestamp: time.Now().UnixMilli()}},
				})
			}
		}
		raw, err := request.Marshal()
		c.must(err)
		node := c.at("berlin")
		answer, err := node.http.Post(node.url+"/prometheus/api/v1/write?path="+c.path, "application/x-protobuf", bytes.NewReader(snappy.Encode(nil, raw)))
		c.must(err)
		c.must(answer.Body.Close())
	}}
}

// publisher returns equipment that publishes on the cell's topic. It stays connected when it falls silent.
func (c *cell) publisher(broker string, settings ...string) equipment {
	var client *paho.Client
	return equipment{settings: settings, pushes: true, say: func(report string) {
		if client == nil {
			client = paho.NewClient(paho.ClientConfig{Conn: packets.NewThreadSafeConn(c.dial(broker))})
			_, err := client.Connect(c.Context(), &paho.Connect{ClientID: c.name, CleanStart: true})
			c.must(err)
		}
		_, err := client.Publish(c.Context(), &paho.Publish{Topic: c.name, Payload: []byte(report)})
		c.must(err)
	}}
}

func toOwnBroker(c *cell) equipment {
	address := porttest.Reserve(c)
	return c.publisher(address, "listen="+address, "anonymous_user=admin")
}

func overMosquitto(c *cell) equipment {
	address := sharedServer(c, "mosquitto", func() string {
		port := porttest.ReservePort(c)
		c.daemon(exec.Command(needs.Program(c, "mosquitto"), "-p", port)) // without a file, it listens on loopback only
		return "127.0.0.1:" + port
	})
	return c.publisher(address, "url=mqtt://"+address)
}

func overAMQP(c *cell) equipment {
	address := sharedServer(c, "rabbitmq", c.startRabbitMQ)
	var conn *amqp091.Connection
	waittest.Within(c, 6*time.Minute, func() (err error) { // RabbitMQ needs 10 s of CPU time to start
		conn, err = amqp091.Dial("amqp://" + address)
		return err
	})
	c.Cleanup(func() { _ = conn.Close() })
	channel, err := conn.Channel()
	c.must(err)
	_, err = channel.QueueDeclare(c.name, true, false, false, false, nil)
	c.must(err)

	settings := []string{"url=amqp://" + address, "queue=" + c.name, "user=guest", "password=guest", "store_as=values"}
	return equipment{settings: settings, pushes: true, say: func(report string) {
		c.must(channel.Publish("", c.name, false, false, amqp091.Publishing{Body: []byte(report)}))
	}}
}

func (m *matrix) startRabbitMQ() (address string) {
	needs.Program(m, "rabbitmq-server")
	dir, mapper := m.TempDir(), porttest.ReservePort(m)
	address = porttest.Reserve(m)
	m.write(dir+"/plugins", "[].")
	m.write(dir+"/rabbitmq.conf", "listeners.tcp.1 = "+address+"\ndistribution.listener.interface = 127.0.0.1\ndisk_free_limit.absolute = 1MB\n")
	run := func(program string) {
		cmd := exec.Command(program)
		cmd.Env = append(os.Environ(), "ERL_EPMD_ADDRESS=127.0.0.1", "ERL_EPMD_PORT="+mapper, "HOME="+dir, "RABBITMQ_NODENAME=test@localhost",
			"RABBITMQ_CONFIG_FILE="+dir+"/rabbitmq.conf", "RABBITMQ_CONF_ENV_FILE=/dev/null", "RABBITMQ_ENABLED_PLUGINS_FILE="+dir+"/plugins",
			"RABBITMQ_MNESIA_BASE="+dir+"/data", "RABBITMQ_LOG_BASE="+dir, "ERL_CRASH_DUMP_SECONDS=0",
			"RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS=+S 1:1 +sbwt none +sbwtdcpu none +sbwtdio none")
		m.daemon(cmd)
	}

	run("epmd") // or Erlang would start one that outlives the test
	m.dial("127.0.0.1:" + mapper)
	run("/usr/lib/rabbitmq/bin/rabbitmq-server") // the script in the PATH would switch to the system's user
	return address
}
