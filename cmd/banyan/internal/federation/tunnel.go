package federation

import (
	"context"
	"io"
	"net"
	"strconv"
	"strings"
	"sync"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/internal/net/tunnel"
	"banyan/model"

	"github.com/spf13/cobra"
)

type tunnelFlags struct {
	listen, reason string
	stdio          bool
	length         time.Duration
}

func newTunnel(c *cli.Invocation) *cobra.Command {
	var f tunnelFlags
	cmd := &cobra.Command{
		Use:   "tunnel DEVICE PORT",
		Short: "Reach a TCP port of a device at a site",
		Long: `Listen on a local port, and carry each connection over the links to a port of a device, until you
interrupt the command or the session's time is over. With --stdio, carry one connection on standard
input and output instead.

You need configure on the device, and allow_tunnels. The site must list the address and the port in
allow_tunnel of its export, and each relay must have that setting too.`,
		Example: "  banyan tunnel /sites/berlin/devices/switch1 22 --listen 127.0.0.1:2222\n" +
			"  ssh -o ProxyCommand='banyan tunnel /sites/berlin/devices/%h %p --stdio' admin@switch1",
		Args: cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error { return f.run(c, cmd, args) },
	}
	cmd.Flags().StringVar(&f.listen, "listen", "127.0.0.1:0", "local `ADDRESS`, or only a port on 127.0.0.1; port 0 is any free one")
	cmd.Flags().BoolVar(&f.stdio, "stdio", false, "use standard input and output, as SSH's ProxyCommand needs")
	cmd.Flags().DurationVar(&f.length, "for", time.Hour, "how long the session may last, up to 24h")
	cmd.Flags().StringVar(&f.reason, "reason", "", "why, for the records here and at the site")
	cmd.MarkFlagsMutuallyExclusive("listen", "stdio")
	return cmd
}

func (f *tunnelFlags) run(c *cli.Invocation, cmd *cobra.Command, args []string) error {
	device, err := cli.ParsePath(cmd, args[:1])
	if err != nil {
		return err
	}
	if _, err := strconv.ParseUint(args[1], 10, 16); err != nil {
		return cli.Usagef(cmd, "PORT must be a number up to 65535, such as 22 for SSH")
	}
	var listener net.Listener
	if !f.stdio {
		if listener, err = net.Listen("tcp", loopbackByDefault(f.listen)); err != nil {
			return cli.Usagef(cmd, "--listen: %v", err)
		}
		defer listener.Close()
	}

	openCtx, client, stop, err := c.Connect(cmd.Context())
	if err != nil {
		return err
	}
	defer stop()
	s, err := openSession(openCtx, client, device, cli.Texts("port", args[1], "for", f.length.String(), "reason", f.reason))
	if err != nil {
		return err
	}
	if f.stdio {
		return s.run(cmd.Context(), func(ctx context.Context, client *tunnel.Client) error { return client.Carry(ctx, stdio{c.In, c.Out}) })
	}
	return s.run(cmd.Context(), func(ctx context.Context, client *tunnel.Client) error {
		if err := printListener(c, s, listener.Addr().(*net.TCPAddr), args[1]); err != nil {
			return err
		}
		return acceptAll(ctx, c, listener, client)
	})
}

func loopbackByDefault(address string) string {
	if port := strings.TrimPrefix(address, ":"); !strings.Contains(port, ":") {
		return "127.0.0.1:" + port
	}
	return address
}

func printListener(c *cli.Invocation, s *session, local *net.TCPAddr, port string) error {
	if !local.IP.IsLoopback() {
		c.Note("warning: anyone who can connect to %s reaches the device in your name", local)
	}
	ends := s.ends.Format(time.RFC3339)
	if c.JSON {
		return c.PrintJSON(map[string]string{"id": s.id, "listen": local.String(), "ends": ends})
	}
	return c.Printf("%s leads to port %s of %s until %s\n", local, cli.Clean(port), cli.Clean(s.device.String()), ends)
}

func acceptAll(ctx context.Context, c *cli.Invocation, listener net.Listener, client *tunnel.Client) error {
	var connections sync.WaitGroup
	defer connections.Wait()
	defer context.AfterFunc(ctx, func() { _ = listener.Close() })() // Accept then says so
	for {
		local, err := listener.Accept()
		if err != nil {
			return err
		}
		connections.Go(func() {
			if err := client.Carry(ctx, local.(*net.TCPConn)); model.KindOf(err) == model.KindUnavailable {
				c.Note("the site could not connect: %s", cli.Clean(err.Error()))
			}
		})
	}
}

// stdio is standard input and output as a connection.
type stdio struct {
	io.Reader
	io.Writer
}

// CloseWrite implements tunnel.Conn.
func (s stdio) CloseWrite() error {
	if out, closes := s.Writer.(io.Closer); closes {
		return out.Close()
	}
	return nil
}

// Close implements tunnel.Conn.
func (stdio) Close() error { return nil }
