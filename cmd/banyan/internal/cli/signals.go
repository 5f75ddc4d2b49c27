package cli

import (
	"context"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"
)

// UntilSignal returns a context that ends with the first termination signal. A second signal kills
// the program, but only after a second, because senders such as timeout(1) send each signal twice.
func UntilSignal(keys *PlainKeys) (ctx context.Context, stop func()) {
	signals := []os.Signal{os.Interrupt, syscall.SIGTERM}
	if !signal.Ignored(syscall.SIGHUP) { // respect nohup
		signals = append(signals, syscall.SIGHUP)
	}
	ctx, stop = signal.NotifyContext(context.Background(), signals...)
	context.AfterFunc(ctx, func() { time.AfterFunc(time.Second, func() { keys.whenReleased(stop) }) })
	return ctx, stop
}

// PlainKeys counts the temporary directories that hold a node's unencrypted keys. While one exists, a
// signal must not kill the program, which would leave the keys behind.
type PlainKeys struct {
	mu        sync.Mutex
	count     int      // number of temporary directories that hold keys
	callbacks []func() // called when count reaches 0
}

// ExposedKeys is shared by all commands, since a signal kills the whole process.
var ExposedKeys PlainKeys

// While runs a function that uses such a directory. It refuses once ctx has ended, because the
// program may then be killed at any time.
func (k *PlainKeys) While(ctx context.Context, do func() error) error {
	k.mu.Lock()
	k.count++
	k.mu.Unlock()
	defer k.release()
	if err := ctx.Err(); err != nil {
		return err
	}
	return do()
}

func (k *PlainKeys) release() {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.count--
	if k.count > 0 {
		return
	}
	for _, callback := range k.callbacks {
		callback()
	}
	k.callbacks = nil
}

// whenReleased calls then as soon as no such directory exists.
func (k *PlainKeys) whenReleased(callback func()) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.count > 0 {
		k.callbacks = append(k.callbacks, callback)
		return
	}
	callback()
}
