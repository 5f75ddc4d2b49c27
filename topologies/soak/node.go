package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"runtime/pprof"
	"syscall"
	"time"

	"banyan/devices"
	"banyan/devices/simulator"
	"banyan/model"
	"banyan/server"
)

// Environment of a node's process.
const (
	leafVariable  = "SOAK_LEAF"  // the lifetime of link certificates
	leakVariable  = "SOAK_LEAK"  // what to leak on purpose, to prove that leaks are detected: goroutines, files or memory
	heapsVariable = "SOAK_HEAPS" // a directory for heap profiles
)

// serve runs a node with the same runtime settings as banyan serve.
func serve(config string) error {
	raw, err := os.ReadFile(config)
	if err != nil {
		return err
	}
	file, err := server.ParseFile(config, raw)
	if err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGINT)
	defer stop()
	file.Ceilings.KeepMemory()
	server.KeepAnswering()
	go server.KeepThrift(ctx)
	cfg := server.Config{File: file, Logger: server.NewLogger(file.Log, file.Name)}
	cfg.Drivers = []devices.Driver{simulator.Driver{}, counter{filepath.Join(cfg.Data, "counted")}}
	cfg.Reconnect = 2 * time.Second
	if text := os.Getenv(leafVariable); text != "" {
		if cfg.Certificates.Link, err = time.ParseDuration(text); err != nil {
			return err
		}
	}
	node, err := server.New(ctx, cfg)
	if err != nil {
		return err
	}
	go profileHeap(ctx, os.Getenv(heapsVariable), file.Name)
	go leak(ctx, os.Getenv(leakVariable))
	return node.Run(ctx)
}

// profileHeap writes a heap profile into dir every minute, named by node, process ID and minute. It
// does nothing if dir is empty.
func profileHeap(ctx context.Context, dir, node string) {
	if dir == "" {
		return
	}
	for minute := 1; ctx.Err() == nil; minute++ {
		wait(ctx, time.Minute)
		runtime.GC() // a profile is as old as the last collection
		file, err := os.Create(filepath.Join(dir, fmt.Sprintf("%s-%d-%03d.heap", node, os.Getpid(), minute)))
		if err == nil {
			err = errors.Join(pprof.WriteHeapProfile(file), file.Close())
		}
		if err != nil {
			fmt.Fprintln(os.Stderr, "no more profiles of the heap:", err)
			return
		}
	}
}

// leak leaks a resource for as long as the node runs.
func leak(ctx context.Context, what string) {
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	var held []any
	for ctx.Err() == nil {
		<-tick.C
		switch what {
		case "goroutines":
			for range 5 {
				go func() { <-ctx.Done() }()
			}
		case "files":
			if file, err := os.Open(os.DevNull); err == nil {
				held = append(held, file)
			}
		case "memory":
			block := make([]byte, 1<<20)
			for i := range block {
				block[i] = byte(i)
			}
			held = append(held, block)
		default:
			return
		}
	}
	if len(held) > 1 {
		_ = fmt.Sprint(len(held)) // keeps everything alive until here
	}
}

// counter is a driver whose function appends a line to a file on each call, so that calls can be
// counted from outside.
type counter struct{ file string }

func (counter) Schema() *model.Schema {
	word := []model.Field{{Name: "word", Type: model.TypeString, Description: "What is written."}}
	return &model.Schema{
		Kind: "counter", Traits: model.Traits{Tenants: model.Refused},
		Functions: []model.Function{{Name: "count", Right: model.RightOperate, Parameters: word, Description: "Writes a line."}},
	}
}

func (c counter) Open(devices.Settings) (devices.Device, error)                  { return c, nil }
func (counter) Poll(context.Context, devices.Publisher) error                    { return nil }
func (counter) Write(context.Context, int, model.Value, devices.Publisher) error { return nil }
func (counter) Close() error                                                     { return nil }

func (c counter) Call(_ context.Context, _ int, arguments []model.Argument, _ devices.Publisher) ([]model.Argument, error) {
	file, err := os.OpenFile(c.file, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, err
	}
	_, err = fmt.Fprintln(file, arguments[0].Value.Text())
	return nil, errors.Join(err, file.Close())
}
