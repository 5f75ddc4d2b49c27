package launch

import (
	"os"
	"os/signal"
	"syscall"
)

// OutliveHangups keeps a service running through SIGHUP, which administrators and logrotate send to
// make a daemon reload, and through SIGPIPE, which follows when the reader of its log has gone.
// systemd takes both for an orderly end, after which an older unit does not start it again.
func (l *Launcher) OutliveHangups() {
	signal.Ignore(syscall.SIGHUP) // removes it from the handler that ends the program

	// Unlike an ignored signal, one that is handled has its usual effect in the programs that the node runs.
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP)
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	go func() {
		for range hangups {
			l.Log.Info("SIGHUP is ignored", "hint", "restart the service to apply changes of its configuration file")
		}
	}()
}
