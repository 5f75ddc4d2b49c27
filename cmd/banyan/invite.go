package main

import (
	"fmt"
	"strings"
	"time"

	"banyan/model"
	"banyan/pki"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/structpb"
)

// texts makes a map of name and value pairs, and omits empty values.
func texts(pairs ...string) map[string]string {
	given := map[string]string{}
	for i := 0; i+1 < len(pairs); i += 2 {
		if pairs[i+1] != "" {
			given[pairs[i]] = pairs[i+1]
		}
	}
	return given
}

const secretsUsage = "as provider: let the peer write secret settings, such as device passwords; it can never read them"

func newInvite(c *cli) *cobra.Command {
	var as, mount, right, dials, again, below string
	var exports, addresses []string
	var expires time.Duration
	var secrets bool
	var proxy proxyFlags
	cmd := &cobra.Command{
		Use:   "invite NAME --as consumer|provider | invite --again LINK",
		Short: "Create a link and a one-time invitation to it",
		Long: `Create the link NAME and a one-time token that another node redeems with "banyan join". As
consumer, this node mounts the peer's tree at --mount. As provider, it exports its own tree
according to --export and --right. The peer supplies its side when it joins. The token goes
to standard output, the instructions to standard error. For a customer's site, see
"banyan tenants probes invite".

--below has a mounted node, such as a region, invite a probe of its own. You need administer
on its /links, in your rules and in every export on the way.

--again repairs an existing link, for example after a root CA expired or an address changed.
"banyan join TOKEN" on the peer makes both pin the current roots, and gives the node that
dials the other's addresses. Exports, mounts and data are kept.`,
		Example: `  banyan invite berlin --as consumer --mount /sites/berlin
  banyan invite hq --as provider --export '/devices/**,/sites/**' --right operate --dials inviter
  banyan invite kiel --below /regions/north --mount /regions/north/sites/kiel
  banyan invite --again berlin
  banyan --profile north invite berlin --as consumer --mount /sites/berlin | ssh berlin banyan join -`,
		Args: func(cmd *cobra.Command, args []string) error {
			if again != "" {
				return cobra.NoArgs(cmd, args)
			}
			return cobra.ExactArgs(1)(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if cmd.Flags().Changed("below") {
				if again != "" || as != "" && as != "consumer" {
					return usagef(cmd, "--below invites a new probe, so it takes neither --again nor --as provider")
				}
				return c.inviteBelow(cmd, below, mount, named{texts: texts("name", args[0], "addresses", strings.Join(addresses, ","), "expires", expires.String())})
			}
			if again != "" {
				return c.inviteAgain(cmd, again, strings.Join(addresses, ","), expires)
			}
			if err := checkPart(cmd, as, mount, right, exports); err != nil {
				return err
			}
			given := named{texts: texts("name", args[0], "role", as, "mount", mount, "paths", strings.Join(exports, ","), "right", right,
				"dials", dials, "addresses", strings.Join(addresses, ","))}
			if cmd.Flags().Changed("expires") {
				given.texts["expires"] = expires.String()
			}
			if secrets { // only if set: earlier versions do not know the parameter
				given.texts["secrets"] = "true"
			}
			if related := cmd.Flags().Lookup("related"); related.Changed {
				given.texts["related"] = related.Value.String()
			}
			if err := proxy.give(c, cmd, &given); err != nil {
				return err
			}
			ctx, at, stop, err := c.connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			answer, err := at.call(ctx, model.Address{Path: linksPath, Name: "invite"}, given)
			if err != nil && probeRoot.MatchString(mount) {
				c.note("`banyan tenants probes invite TENANT NAME` invites a tenant's probe, also as its administrator or through a front node.")
			}
			if err != nil {
				return err
			}
			return c.printInvitation(answer, "This token joins another node to link "+clean(args[0]), "On the other node, run:\n  banyan join -"+joinHint(as))
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&again, "again", "", "existing `LINK` to renew; combines only with --address and --expires")
	flags.StringVar(&below, "below", "", "`PATH` of a mounted node that invites instead of this one, as consumer")
	flags.StringVar(&as, "as", "", "role of this node: consumer or provider")
	flags.StringVar(&mount, "mount", "", "as consumer: path at which to mount the peer's tree")
	flags.StringVar(&right, "right", "", "as provider: highest right granted (default view)")
	flags.BoolVar(&secrets, "secrets", false, secretsUsage)
	flags.Bool("related", true, relatedUsage)
	flags.StringSliceVar(&exports, "export", nil, "as provider: patterns of the paths to export (default /**)")
	flags.StringVar(&dials, "dials", "", "which node opens the connections: joiner (default) or inviter")
	flags.DurationVar(&expires, "expires", 15*time.Minute, "lifetime of the invitation")
	flags.StringSliceVar(&addresses, "address", nil, "HOST:PORT at which the peer reaches this node (default the announced addresses and the listen address, or this host's names and addresses if it listens on all interfaces)")
	proxy.add(cmd)
	completeWords(cmd, "as", "consumer", "provider")
	_ = cmd.RegisterFlagCompletionFunc("again", c.completeChild(linksPath))
	_ = cmd.RegisterFlagCompletionFunc("below", c.completePath)
	completeWords(cmd, "dials", "joiner", "inviter")
	completeWords(cmd, "right", rightNames...)
	return cmd
}

// checkPart rejects flags that do not apply to this node's role.
func checkPart(cmd *cobra.Command, as, mount, right string, exports []string) error {
	switch {
	case as != "consumer" && as != "provider":
		return usagef(cmd, "--as is consumer (this node sees the other's tree) or provider (it shows its own)")
	case as == "consumer" && mount == "":
		return usagef(cmd, "a consumer needs --mount PATH: where to mount the peer's tree")
	case as == "consumer" && len(exports) > 0:
		return usagef(cmd, "--export needs --as provider; a consumer exports nothing")
	case as == "consumer" && right != "":
		return usagef(cmd, "--right needs --as provider; a consumer gets the right that its peer grants with `banyan join --right`")
	case as == "provider" && mount != "":
		return usagef(cmd, "--mount needs --as consumer; a provider mounts nothing")
	}
	return nil
}

// inviteAgain creates an invitation that renews an existing link.
func (c *cli) inviteAgain(cmd *cobra.Command, link, addresses string, expires time.Duration) error {
	for _, other := range []string{"as", "mount", "right", "export", "secrets", "related", "dials", "proxy"} {
		if f := cmd.Flags().Lookup(other); f != nil && f.Changed {
			return usagef(cmd, "--%s cannot be combined with --again: the link keeps its settings", other)
		}
	}
	path, err := linksPath.Child(link)
	if err != nil {
		return usagef(cmd, "%v", err)
	}
	given := named{texts: texts("addresses", addresses)}
	if cmd.Flags().Changed("expires") {
		given.texts["expires"] = expires.String()
	}
	ctx, at, stop, err := c.connect(cmd.Context())
	if err != nil {
		return err
	}
	defer stop()
	answer, err := at.call(ctx, model.Address{Path: path, Name: "invite_again"}, given)
	if err != nil {
		return err
	}
	return c.printInvitation(answer, "This token renews link "+clean(link)+" with its current peer", "On the peer, run:\n  banyan join -")
}

// printInvitation prints a token on standard output, and what it is for and how to use it as a note.
func (c *cli) printInvitation(answer *apiv1.CallResponse, purpose, use string) error {
	if c.json {
		return c.printJSON(struct {
			Token   string `json:"token"`
			Expires string `json:"expires"`
		}{result(answer, "token"), result(answer, "expires")})
	}
	ends := result(answer, "expires")
	c.note("%s. It works once, until %s (%s). %s", purpose, clean(ends), clean(span(time.Second-ageOf(ends))), use)
	return c.printf("%s\n", clean(result(answer, "token")))
}

// joinHint is the flags that the other node adds to "banyan join".
func joinHint(as string) string {
	if as == "consumer" {
		return " --export '/**' --right view    (the paths that it exports, and the highest right that it grants)"
	}
	return " --mount PATH    (where to mount this node's tree)"
}

// ageOf is the age of a timestamp, or 0 if it is empty or malformed.
func ageOf(instant string) time.Duration {
	at, err := model.ParseTime(instant)
	if err != nil || at == 0 {
		return 0
	}
	return time.Since(at.Std())
}

var rightNames = []string{"view", "operate", "configure", "administer"}

func newJoin(c *cli) *cobra.Command {
	var name, mount, right string
	var exports, addresses []string
	var secrets bool
	var proxy proxyFlags
	cmd := &cobra.Command{
		Use:   "join TOKEN | join -",
		Short: "Redeem another node's invitation",
		Long: `Redeem a token that "banyan invite" printed on another node. With -, the token is read from
standard input, which keeps it out of the process list. If this node is the provider,
--export and --right set what the peer may see and do, and --secrets lets it give devices
their credentials. If it is the consumer, --mount sets where the peer's tree is mounted.

The command waits a few seconds for the link to come up, and says why if it does not.`,
		Example: `  banyan join - < token.txt
  banyan join TOKEN --export '/devices/**' --right configure --secrets
  banyan join TOKEN --mount /regions/north --name north
  banyan join - --proxy http://proxy.example.org:3128 --proxy-user berlin --proxy-password-file /run/secrets/proxy < token.txt`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			token := args[0]
			if token == "-" {
				var err error
				if token, err = c.readInput(); err != nil {
					return err
				}
			}
			if token = strings.TrimSpace(token); token == "" {
				return usagef(cmd, "the token is empty")
			}
			parsed, _ := pki.ParseToken(token) // the node says what is wrong with it
			if parsed.JoinDials && len(addresses) > 0 {
				c.note("--address is ignored, since this node dials. To reach the inviter elsewhere, give that address to `banyan invite`.")
			}
			given := named{
				texts: texts("name", name, "mount", mount, "right", right, "paths", strings.Join(exports, ","), "addresses", strings.Join(addresses, ",")),
				// As a JSON value, so that the node does not parse the text.
				values: map[string]*structpb.Value{"token": structpb.NewStringValue(token)},
			}
			if secrets { // only if set: earlier versions do not know the parameter
				given.texts["secrets"] = "true"
			}
			if related := cmd.Flags().Lookup("related"); related.Changed {
				given.texts["related"] = related.Value.String()
			}
			if err := proxy.give(c, cmd, &given); err != nil {
				return err
			}
			ctx, at, stop, err := c.connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			answer, err := at.call(ctx, model.Address{Path: linksPath, Name: "join"}, given)
			if err != nil {
				return err
			}
			link, peer := result(answer, "link"), result(answer, "peer")
			within := newLinkWithin
			if parsed.Again {
				within = renewedLinkWithin
			}
			c.noteLinkDown(cmd.Context(), at, link, within)
			if c.json {
				return c.printJSON(struct {
					Link string `json:"link"`
					Peer string `json:"peer"`
				}{link, peer})
			}
			return c.printf("%s\n", clean(fmt.Sprintf("linked with %s, link %s; `banyan links` shows its state", peer, link)))
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&name, "name", "", "local name of the link (default the peer's name)")
	flags.StringVar(&mount, "mount", "", "as consumer: path at which to mount the peer's tree")
	flags.StringVar(&right, "right", "", "as provider: highest right granted (default view)")
	flags.BoolVar(&secrets, "secrets", false, secretsUsage)
	flags.Bool("related", true, relatedUsage)
	flags.StringSliceVar(&exports, "export", nil, "as provider: patterns of the paths to export (default /**)")
	flags.StringSliceVar(&addresses, "address", nil, "HOST:PORT at which the inviter reaches this node, if the inviter dials")
	proxy.add(cmd)
	completeWords(cmd, "right", rightNames...)
	return cmd
}
