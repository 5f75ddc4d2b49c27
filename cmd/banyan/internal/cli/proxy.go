package cli

import (
	"io"
	"os"
	"strings"

	"banyan/model"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/structpb"
)

// maxPasswordBytes limits the size of a password file.
const maxPasswordBytes = 4 << 10

// ProxyFlags are the flags of invite and join for the proxy through which the node dials.
type ProxyFlags struct{ URL, User, File string }

// Add adds the flags to a command.
func (p *ProxyFlags) Add(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVar(&p.URL, "proxy", "", "proxy to dial through: http://HOST:PORT, https://HOST:PORT or none (default from the node's environment)")
	flags.StringVar(&p.User, "proxy-user", "", "proxy user name; the password is prompted for")
	flags.StringVar(&p.File, "proxy-password-file", "", "read the proxy password from this file instead of prompting")
}

// Give adds the proxy flags to the arguments of a call. The password comes from a prompt or a file,
// never from the command line, which the process list shows.
func (p *ProxyFlags) Give(c *Invocation, cmd *cobra.Command, arguments *Named) error {
	switch {
	case p.User == "" && p.File != "":
		return Usagef(cmd, "--proxy-password-file needs --proxy-user")
	case p.User != "" && p.URL == "":
		return Usagef(cmd, "--proxy-user needs --proxy")
	case p.URL == "":
		return nil
	}
	if arguments.Values == nil {
		arguments.Values = map[string]*structpb.Value{}
	}
	arguments.Values["proxy"] = structpb.NewStringValue(p.URL)
	if p.User == "" {
		return nil
	}
	password, err := p.Password(c, cmd)
	if err != nil {
		return err
	}
	arguments.Values["proxy_user"] = structpb.NewStringValue(p.User)
	arguments.Values["proxy_password"] = structpb.NewStringValue(password)
	return nil
}

// Password reads the proxy password from its file, or prompts for it.
func (p *ProxyFlags) Password(c *Invocation, cmd *cobra.Command) (string, error) {
	if p.File != "" {
		file, err := os.Open(p.File)
		if err != nil {
			return "", model.Errorf(model.KindInvalid, "the password for the proxy cannot be read: %w", err)
		}
		defer file.Close()
		raw, err := io.ReadAll(io.LimitReader(file, maxPasswordBytes))
		if err != nil {
			return "", model.Errorf(model.KindInvalid, "the password for the proxy cannot be read: %w", err)
		}
		return strings.TrimRight(string(raw), "\r\n"), nil
	}
	if c.Typist() == nil {
		return "", Usagef(cmd, "there is no terminal to prompt for the proxy password of %s: give --proxy-password-file", p.User)
	}
	return c.AskSecret(p.User+" at the proxy", false)
}
