package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"
)

// children lists the started processes, so that an interrupt can stop them.
var children struct {
	mu  sync.Mutex // guards all
	all []*os.Process
}

// useTempRoot puts all temporary directories below one, which is removed by clean or on an interrupt.
func useTempRoot() (clean func(), err error) {
	dir, err := os.MkdirTemp("", "banyan-bench-")
	if err != nil {
		return nil, err
	}
	if err := os.Setenv("TMPDIR", dir); err != nil {
		return nil, err
	}
	end := make(chan os.Signal, 1)
	signal.Notify(end, syscall.SIGTERM, syscall.SIGINT)
	go func() {
		<-end
		children.mu.Lock() // nothing is started any more
		for _, child := range children.all {
			_ = child.Kill()
			_, _ = child.Wait()
		}
		_ = os.RemoveAll(dir)
		os.Exit(130)
	}()
	return func() { _ = os.RemoveAll(dir) }, nil
}

// process is a child of the benchmark that is measured from outside.
type process struct {
	cmd   *exec.Cmd
	lines *bufio.Scanner
	input io.WriteCloser
}

// start runs this program again in a role.
func start(role string, arguments ...string) (*process, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	return startProgram(os.Stderr, self, append([]string{"-role", role}, arguments...)...)
}

func startProgram(stderr io.Writer, program string, arguments ...string) (*process, error) {
	cmd := exec.Command(program, arguments...)
	cmd.Stderr = stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	pipe, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	input, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	children.mu.Lock()
	children.all = append(children.all, cmd.Process)
	children.mu.Unlock()
	return &process{cmd: cmd, lines: bufio.NewScanner(pipe), input: input}, nil
}

// writeLine writes a line to the process.
func (p *process) writeLine(line string) error {
	_, err := io.WriteString(p.input, line+"\n")
	return err
}

// readLine returns the next line that the process prints.
func (p *process) readLine() (string, error) {
	if p.lines.Scan() {
		return p.lines.Text(), nil
	}
	return "", errors.Join(fmt.Errorf("%s ended early", p.cmd.Path), p.lines.Err())
}

// readJSON decodes the next line.
func (p *process) readJSON(into any) error {
	line, err := p.readLine()
	if err != nil {
		return err
	}
	return json.Unmarshal([]byte(line), into)
}

// stop ends the process and waits for it.
func (p *process) stop() {
	_ = p.cmd.Process.Signal(syscall.SIGTERM)
	done := make(chan struct{})
	go func() {
		_ = p.cmd.Wait()
		close(done)
	}()
	select {
	case <-done:
	case <-time.After(10 * time.Second):
		_ = p.cmd.Process.Kill()
		<-done
	}
}

// kill ends the process without warning, and waits for it.
func (p *process) kill() {
	_ = p.cmd.Process.Kill()
	_ = p.cmd.Wait()
}

// cpu is the CPU time that a process has used.
func cpu(pid int) (time.Duration, error) {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return 0, err
	}
	_, rest, _ := strings.Cut(string(stat), ") ")
	fields := strings.Fields(rest)
	if len(fields) < 13 {
		return 0, fmt.Errorf("/proc/%d/stat has too few fields", pid)
	}
	total := int64(0)
	for _, field := range fields[11:13] { // utime and stime, in hundredths of a second
		n, err := strconv.ParseInt(field, 10, 64)
		if err != nil {
			return 0, err
		}
		total += n
	}
	return time.Duration(total) * 10 * time.Millisecond, nil
}

// cpuOf is the total CPU time of several processes.
func cpuOf(pids ...int) (time.Duration, error) {
	total := time.Duration(0)
	for _, pid := range pids {
		used, err := cpu(pid)
		if err != nil {
			return 0, err
		}
		total += used
	}
	return total, nil
}

func (p *process) pid() int { return p.cmd.Process.Pid }

// freeAddress reserves a loopback port until this program ends, as internal/testing/porttest does for a test.
// Otherwise a connection could take the port of a node that is restarting.
func freeAddress() (string, error) {
	fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		return "", err
	}

	reuse := syscall.SetsockoptInt(fd, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1)
	bind := syscall.Bind(fd, &syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}})
	name, err := syscall.Getsockname(fd)
	if err = errors.Join(reuse, bind, err); err != nil {
		return "", errors.Join(err, syscall.Close(fd))
	}
	return fmt.Sprintf("127.0.0.1:%d", name.(*syscall.SockaddrInet4).Port), nil
}

// waitForEnd waits until the process is told to stop.
func waitForEnd() {
	end := make(chan os.Signal, 1)
	signal.Notify(end, syscall.SIGTERM, syscall.SIGINT)
	<-end
}

// awaitListening waits until something listens at an address.
func awaitListening(address string) error {
	for began := time.Now(); time.Since(began) < time.Minute; time.Sleep(20 * time.Millisecond) {
		if conn, err := net.Dial("tcp", address); err == nil {
			return conn.Close()
		}
	}
	return fmt.Errorf("nobody listens on %s", address)
}
