package admin

import (
	"cmp"
	"context"
	"net"
	"os"
	"path/filepath"
	"strings"
	"time"

	"banyan/access"
	"banyan/cmd/banyan/internal/cli"
	"banyan/cmd/banyan/internal/setup"
	"banyan/model"
	"banyan/peering"
	"banyan/pki"
	"banyan/proto/apiv1"
	"banyan/server"
	"banyan/store/backup"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/structpb"
)

const acceptFleetUsage = "let the nodes above apply their fleet assignments, as far as --export and --right allow"

// setupRun is one run of `banyan setup`.
type setupRun struct {
	*cli.Invocation
	service setup.Service
	node    newNode
	link    firstLink
	proxy   cli.ProxyFlags

	label       string
	acceptFleet bool
}

// NewSetup returns "banyan setup", which runs the node as the given service.
func NewSetup(c *cli.Invocation, service setup.Service) *cobra.Command {
	s := &setupRun{Invocation: c, service: service}
	cmd := &cobra.Command{
		Use:   "setup [TOKEN | -]",
		Short: "Create a node, start it as a service and link it",
		Long: `Set up an installed package, as root: create a node in /var/lib/banyan, enable and start the
systemd service, and log in as "admin". With a token from "banyan invite", also join that
node and wait until the link is up. With -, the token is read from standard input, which keeps
it out of the process list.

The administrator's password and the recovery key are printed once. By default the node
listens on 127.0.0.1 only, which is enough for a probe that dials out. If a step fails, fix
the cause and run the command again: an existing node keeps its name, addresses and data.`,
		Example: `  banyan setup - < token.txt
  banyan setup TOKEN --name berlin --label 'Berlin works' --right configure --secrets --accept-fleet --accept-support
  banyan setup --name hq --api 0.0.0.0:8443 --links 0.0.0.0:7443 --host hq.example`,
		Args: cobra.MaximumNArgs(1),
		RunE: s.runSetup,
	}
	s.node.add(cmd, "127.0.0.1")
	s.link.add(cmd)
	s.proxy.Add(cmd)
	cmd.Flags().StringVar(&s.label, "label", "", "display name of the site (any Unicode text)")
	cmd.Flags().BoolVar(&s.acceptFleet, "accept-fleet", false, acceptFleetUsage)
	return cmd
}

func (s *setupRun) runSetup(cmd *cobra.Command, args []string) (err error) {
	token := append(args, "")[0]
	if token == "-" {
		if token, err = s.ReadInput(); err != nil {
			return err
		}
	}
	if token = strings.TrimSpace(token); token == "" && len(args) > 0 {
		return cli.Usagef(cmd, "the token is empty")
	}
	if err := s.DecideGrants(cmd, token); err != nil {
		return err
	}
	links := s.node.links
	if file, err := server.LoadFile(filepath.Join(s.service.Dir, configName)); err == nil {
		links = file.Listeners.Links
		s.link.nodeExists = setup.HoldsNode(file.Data)
	}
	if err := cmp.Or(s.node.check(cmd), s.link.check(cmd, token, links)); err != nil {
		return err
	}
	join := cli.Named{Texts: s.link.texts(), Values: map[string]*structpb.Value{"token": structpb.NewStringValue(token)}}
	if s.link.secrets {
		join.Texts["secrets"] = "true"
	}
	if s.link.support {
		join.Texts[access.SettingSupport] = "true"
	}
	if err := s.proxy.Give(s.Invocation, cmd, &join); err != nil {
		return err
	}
	ctx := cmd.Context()
	file, password, err := s.startNode(ctx)
	nothingLeft := password == "" && token == "" && s.systemEdit() == nil
	if err != nil || nothingLeft {
		return err
	}
	s.Began = time.Now() // restart the clock: --timeout applies only to the node's responses
	client, err := s.logIn(ctx, file, password)
	if err != nil {
		return err
	}
	if err := s.editSystem(ctx, client); err != nil || token == "" {
		return err
	}
	return s.joinInviter(ctx, client, join, cmd.Flags().Changed("timeout"))
}

// systemEdit returns what the flags change in /system, or nil.
func (s *setupRun) systemEdit() *apiv1.ChangeEdit {
	if s.label == "" && !s.acceptFleet {
		return nil
	}
	edit := &apiv1.ChangeEdit{}
	if s.label != "" {
		edit.Label = &s.label
	}
	if s.acceptFleet {
		edit.Texts = cli.Texts("accept_fleet", "true")
	}
	return edit
}

// editSystem runs before the node joins, so that the tier above never sees it unnamed.
func (s *setupRun) editSystem(ctx context.Context, client *cli.Client) error {
	change := s.systemEdit()
	if change == nil {
		return nil
	}
	ctx, stop := client.Bound(ctx)
	defer stop()
	edit := &apiv1.Edit{Path: cli.SystemPath.String(), Operation: &apiv1.Edit_Change{Change: change}}
	_, err := cli.Ask(ctx, client, "set", model.Address{Path: cli.SystemPath}, client.Trees.Apply, &apiv1.ApplyRequest{Edits: []*apiv1.Edit{edit}})
	return err
}

// startNode creates the node unless there is one, and starts the service. It returns the password of a
// node that it created.
func (s *setupRun) startNode(ctx context.Context) (file server.File, password string, err error) {
	owner, err := s.service.Prepare(ctx)
	if err != nil {
		return file, "", err
	}
	if file, err = setup.Configure(s.service.Dir, s.node.file()); err != nil {
		return file, "", err
	}
	if s.node.lacksKeys(&file) {
		s.Note(keysIgnored)
	}
	if setup.HoldsNode(file.Data) {
		s.Note("Node %s already exists in %s, and keeps its name, addresses and data.", cli.Clean(file.Name), cli.Clean(file.Data))
	} else if password, err = s.createNode(ctx, file); err != nil {
		return file, "", err
	}
	if err := owner.Take(file.Data); err != nil {
		return file, "", err
	}
	if err := s.service.Start(ctx); err != nil {
		return file, "", err
	}
	s.Note("The service banyan is running, and starts at boot.")
	return file, password, nil
}

// createNode prints the credentials at once, because any later step may fail.
func (s *setupRun) createNode(ctx context.Context, file server.File) (password string, err error) {
	key, err := backup.NewKey()
	if err != nil {
		return "", err
	}
	hosts := setup.CertificateHosts(file.Listeners.API, s.node.hosts)
	created, err := server.InitNode(ctx, server.InitConfig{Dir: file.Data, Name: file.Name, Hosts: hosts, Recipient: key.Recipient(), Version: s.Version})
	if created.Password == "" {
		return "", err
	}
	if s.JSON {
		config := filepath.Join(s.service.Dir, configName)
		printErr := s.PrintJSON(InitJSON{file.Name, created.NodeID.String(), config, created.AdminName, created.Password, key.Reveal(), key.Recipient()})
		return created.Password, cmp.Or(err, printErr)
	}
	s.Note("Created node %s (%s). Store these away from this machine; they are shown only once:", cli.Clean(file.Name), created.NodeID.Short())
	return created.Password, cmp.Or(err, s.Printf("password of %s  %s\nrecovery key       %s\n", created.AdminName, created.Password, key.Reveal()))
}

// logIn saves a session in a profile. Without a password, it uses the session of an earlier run.
func (s *setupRun) logIn(ctx context.Context, file server.File, password string) (*cli.Client, error) {
	host, port, _ := net.SplitHostPort(file.Listeners.API) // cannot fail: the configuration file was validated
	if setup.AllInterfaces(host) {
		host = "127.0.0.1"
	}
	p := &cli.Profile{URL: "https://" + net.JoinHostPort(host, port), User: server.AdminName, Node: file.Name, CAFile: filepath.Join(file.Data, pki.CAFile)}
	ca, err := os.ReadFile(p.CAFile)
	if err != nil {
		return nil, err
	}
	p.CA = string(ca)
	name := cmp.Or(s.Profile, cli.DefaultProfile)
	saved, err := cli.ReadProfile(name)
	if err == nil && saved.URL != p.URL && s.Profile == "" { // the default profile is for another node
		name = "local"
		saved, err = cli.ReadProfile(name)
	}
	if err == nil && saved.URL == p.URL && password == "" {
		p = saved
	}
	client, err := s.Dial(p.Target(name))
	if err != nil || password == "" {
		return client, err
	}
	session, err := loginPatiently(ctx, client, p.User, password)
	if err != nil {
		return nil, err
	}
	p.Token = session.GetToken()
	p.Expires = session.GetExpires()
	if err := p.Write(name); err != nil {
		s.Note("The session was not saved in a profile: %s", cli.Clean(err.Error()))
		return client, nil
	}
	s.Note("Logged in as %s at %s, profile %s.", p.User, p.URL, cli.Clean(name))
	return client, nil
}

// joinInviter redeems the invitation and waits until the link is up.
func (s *setupRun) joinInviter(ctx context.Context, client *cli.Client, given cli.Named, hasTimeout bool) error {
	if !hasTimeout {
		client.Limit = peering.JoinTimeout
		client.Until = time.Now().Add(peering.JoinTimeout)
	}
	ctx, stop := client.Bound(ctx)
	defer stop()
	answer, err := client.Call(ctx, model.Address{Path: cli.LinksPath, Name: "join"}, given)
	if err != nil {
		s.Note("The node is not linked yet. Fix the cause below, then run this command again.")
		return err
	}
	link := cli.Result(answer, "link")
	peer := cli.Result(answer, "peer")
	for state := (&apiv1.GetRequest{Address: cli.LinksPath.String() + "/" + link + ":state"}); ; {
		if got, _ := client.Trees.Get(client.Prove(ctx), state); got.GetValue().GetStringValue() == "up" {
			break
		}
		detail, _ := client.Trees.Get(client.Prove(ctx), &apiv1.GetRequest{Address: cli.LinksPath.String() + "/" + link + ":detail"})
		if strings.Contains(detail.GetValue().GetStringValue(), pki.AwaitsApproval) {
			return s.printWaiting(link, peer)
		}
		select {
		case <-time.After(200 * time.Millisecond):
		case <-ctx.Done():
			return &model.Error{Kind: model.KindTimeout, Detail: "joined " + peer + ", but the link is not up yet", Remedy: "`banyan links` shows why"}
		}
	}
	if s.JSON {
		return s.PrintJSON(map[string]string{"link": link, "peer": peer})
	}
	return s.Printf("linked with %s, and the link is up\n", cli.Clean(peer))
}

// printWaiting reports success, since nothing is left to do on this machine.
func (s *setupRun) printWaiting(link, peer string) error {
	if s.JSON {
		return s.PrintJSON(map[string]string{"link": link, "peer": peer, "approval": "waiting"})
	}
	return s.Printf("joined %s, and waiting for `banyan probes approve` there\n", cli.Clean(peer))
}
