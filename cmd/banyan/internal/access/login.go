package access

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

// passwordTimeout is the default timeout of a password login. It covers an LDAP directory's longest
// bind_timeout, plus its searches.
const passwordTimeout = 150 * time.Second

func newLogin(c *cli.Invocation) *cobra.Command {
	var caFile, name, code, provider string
	var asToken, sso bool
	cmd := &cobra.Command{
		Use:   "login URL",
		Short: "Log in to a node and save the session in a profile",
		Long: `Log in to a node and save the session in a profile, a file that only you can read. The
password is prompted for, or read from standard input. With --token, an API token from
"banyan tokens add" is read instead. A user with TOTP is also asked for a one-time code;
without a terminal, give it with --code. Users of LDAP or Active Directory give the name and
password that they have there. A directory may wait for a second factor, so with a password
--timeout defaults to 150s.

With --sso you sign in at the node's identity provider, in a browser on any machine, and
paste its response.

--ca is the ca.pem in the node's data directory. Without it, the node's certificate must be
signed by a CA that this machine trusts.`,
		Example: `  banyan login https://hq.example:8443 --ca ca.pem --name alice
  banyan login 127.0.0.1:8443 --ca /var/lib/banyan/ca.pem --name admin --profile here < password.txt
  banyan login https://hq.example:8443 --token < token.txt
  banyan login https://hq.example:8443 --sso`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			url, err := cli.APIURL(args[0])
			if err != nil {
				return cli.Usagef(cmd, "%v", err)
			}
			if c.Net != "" && cmd.Flags().Changed("net") {
				return cli.Usagef(cmd, "--net needs no login: it uses the network's stored passwords")
			}
			p := &cli.Profile{URL: url, User: cmp.Or(name, c.User), SSO: sso || provider != "", Provider: provider}
			otherCredentials := asToken || name != "" || code != ""
			if p.SSO && otherCredentials {
				return cli.Usagef(cmd, "--sso takes none of --token, --name and --code")
			}
			if p.User == "" && !asToken {
				if who, err := user.Current(); err == nil {
					p.User = who.Username
				}
			}
			if caFile != "" {
				pem, err := os.ReadFile(caFile)
				if err != nil {
					return cli.Usagef(cmd, "--ca: %v", err)
				}
				p.CA = string(pem)
				if p.CAFile, err = filepath.Abs(caFile); err != nil {
					return err
				}
			}
			return login(c, cmd, p, asToken, code)
		},
	}
	cmd.Flags().StringVar(&caFile, "ca", "", "PEM file with the CA certificate to trust")
	cmd.Flags().StringVar(&name, "name", "", "user name (default your user name on this machine)")
	cmd.Flags().BoolVar(&asToken, "token", false, "read an API token instead of a password")
	cmd.Flags().StringVar(&code, "code", "", "one-time code or recovery code of a user with TOTP")
	cmd.Flags().BoolVar(&sso, "sso", false, "sign in through the node's identity provider")
	cmd.Flags().StringVar(&provider, "provider", "", "name of the identity provider, if there are several; implies --sso")
	return cmd
}

// login logs in and saves the profile.
func login(c *cli.Invocation, cmd *cobra.Command, p *cli.Profile, asToken bool, code string) error {
	name := c.Profile
	if name == "" {
		name = cli.DefaultProfile
	}
	if _, err := cli.ProfileFile(name); err != nil {
		return cli.Usagef(cmd, "%v", err)
	}
	if !asToken && !p.SSO && !cmd.Flags().Changed("timeout") {
		c.Timeout = passwordTimeout
	}
	client, err := c.Dial(p.Target(name))
	if err != nil {
		return err
	}
	client.Target.What = "the node"
	session, err := openSession(cmd.Context(), c, client, p, asToken, code)
	if err != nil {
		return err
	}
	p.Token = session.GetToken()
	p.Expires = session.GetExpires()
	ctx, stop := c.RestartTimeout(cmd.Context(), client)
	defer stop()
	client.Target.Logins = &cli.ProfileLogins{Profile: p, Name: name}
	client.Bearer = ""
	who, err := cli.Ask(ctx, client, "login", model.Address{}, client.Session.Who, &apiv1.WhoRequest{})
	if err != nil {
		return err
	}
	p.User, p.Node = who.GetName(), who.GetNode()
	p.Members = client.MemberAddresses(ctx)
	if err := p.Write(name); err != nil {
		return model.Errorf(model.KindInternal, "the profile cannot be saved: %w", err)
	}
	return printLogin(c, name, p)
}

func openSession(ctx context.Context, c *cli.Invocation, client *cli.Client, p *cli.Profile, asToken bool, code string) (*apiv1.LoginResponse, error) {
	if p.SSO {
		return loginWithProvider(ctx, c, client, p.Provider)
	}
	secret, err := c.AskSecret(p.User, asToken)
	if err != nil || asToken {
		return &apiv1.LoginResponse{Token: secret}, err
	}
	return loginWithCode(ctx, c, client, &apiv1.LoginRequest{Name: p.User, Password: secret, Code: code})
}

func printLogin(c *cli.Invocation, name string, p *cli.Profile) error {
	if c.JSON {
		return c.PrintJSON(struct {
			Profile string `json:"profile"`
			URL     string `json:"url"`
			User    string `json:"user"`
			Node    string `json:"node"`
			Expires string `json:"expires,omitempty"`
		}{name, p.URL, p.User, p.Node, p.Expires})
	}
	text := "logged in as " + p.User + " at node " + p.Node
	if p.Expires != "" {
		text += " until " + cli.WholeSeconds(p.Expires)
	}
	return c.Printf("%s\n", cli.Clean(text+", profile "+name))
}

func newLogout(c *cli.Invocation) *cobra.Command {
	return &cobra.Command{
		Use:     "logout",
		Short:   "Log out of a profile's session",
		Long:    `End a profile's session, both on the node and locally.`,
		Example: "  banyan logout --profile here",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			name := c.Profile
			if name == "" {
				name = cli.DefaultProfile
			}
			p, err := cli.ReadProfile(name)
			if errors.Is(err, fs.ErrNotExist) {
				return c.NoProfile(name)
			}
			if err != nil {
				return err
			}
			client, err := c.Dial(p.Target(name))
			if err != nil {
				return err
			}
			ctx, stop := client.Bound(cmd.Context())
			defer stop()
			_, err = cli.Ask(ctx, client, "logout", model.Address{}, client.Session.Logout, &apiv1.LogoutRequest{})
			if err != nil && model.KindOf(err) != model.KindUnauthenticated {
				return err // an expired session counts as logged out
			}
			p.Token, p.Expires = "", ""
			if err := p.Write(name); err != nil {
				return err
			}
			return c.Printf("logged out of %s, profile %s\n", cli.Clean(p.URL), cli.Clean(name))
		},
	}
}
