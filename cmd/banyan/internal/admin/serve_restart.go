package admin

import (
	"crypto/tls"
	"fmt"
	"net"
	"os"

	"banyan/server"
)

// checkRestart returns what would prevent a running node from starting again with its configuration file.
func checkRestart(config string, running *server.File) error {
	next, err := server.LoadFile(config)
	if err != nil {
		return err
	}
	if _, err := server.NewServer(server.Config{File: next}); err != nil {
		return err
	}
	if next.Data != running.Data || next.Name != running.Name {
		return fmt.Errorf("%s now has another name or data directory", config)
	}
	if api := next.API; api.Certificate != "" {
		if _, err := tls.LoadX509KeyPair(api.Certificate, api.Key); err != nil {
			return fmt.Errorf("the API's certificate: %w", err)
		}
	}

	program, err := os.Executable()
	if err == nil {
		_, err = os.Stat(program)
	}
	if err != nil {
		return fmt.Errorf("its program is gone: %w", err)
	}
	return checkListeners(next.Listeners, running.Listeners)
}

// checkListeners checks that the new listen addresses can be bound. For a port that the running node
// holds, it checks only the host.
func checkListeners(next, running server.Listeners) error {
	held := map[string]bool{}
	for _, address := range []string{running.API, running.Links, running.HTTP} {
		_, port, _ := net.SplitHostPort(address) // empty for a listener that is off
		held[port] = true
	}
	for _, address := range []string{next.API, next.Links, next.HTTP} {
		host, port, err := net.SplitHostPort(address)
		if err != nil { // it is off, or has its default
			continue
		}
		if held[port] {
			port = "0"
		}
		listener, err := net.Listen("tcp", net.JoinHostPort(host, port))
		if err != nil {
			return fmt.Errorf("it cannot listen on %s: %w", address, err)
		}
		_ = listener.Close() // nothing was accepted
	}
	return nil
}
