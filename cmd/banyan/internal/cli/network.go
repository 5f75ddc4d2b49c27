package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"banyan/internal/sys/atomicfile"
	"banyan/model"
)

// adminName is the default of --user.
const adminName = "admin"

// Network is the part of a topology's network.json that the command line needs.
type Network struct {
	dir   string
	Nodes map[string]struct {
		API     string `json:"api"` // HOST:PORT or a URL
		Members []struct {
			API string `json:"api"`
		} `json:"members"`
	} `json:"nodes"`
}

// OpenNetwork reads DIR/network.json.
func OpenNetwork(dir string) (*Network, error) {
	n := &Network{dir: dir}
	raw, err := os.ReadFile(filepath.Join(dir, "network.json"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, &model.Error{
			Kind: model.KindNotFound, Detail: "there is no network in " + dir + ": it has no network.json",
			Remedy: "`banyan topology up FILE --dir " + dir + "` makes one",
		}
	}
	if err == nil {
		err = json.Unmarshal(raw, n)
	}
	if err != nil {
		return nil, model.Errorf(model.KindCorrupt, "the network in %s cannot be read: %w", dir, err)
	}
	return n, nil
}

// Names returns the names of the network's nodes, sorted.
func (n *Network) Names() []string { return slices.Sorted(maps.Keys(n.Nodes)) }

// target returns the named node of the network. The name is optional if there is only one.
func (n *Network) target(node, user string) (*Target, error) {
	if names := n.Names(); node == "" && len(names) == 1 {
		node = names[0]
	}
	nodeList := "its nodes are " + strings.Join(n.Names(), ", ")
	if node == "" {
		return nil, UsageError{"--net needs --node: " + nodeList, "banyan"}
	}
	found, known := n.Nodes[node]
	if !known {
		return nil, &model.Error{Kind: model.KindNotFound, Detail: fmt.Sprintf("the network in %s has no node %s", n.dir, node), Remedy: nodeList}
	}
	url, err := APIURL(found.API)
	if err != nil {
		return nil, model.Errorf(model.KindCorrupt, "network.json of %s: node %s: %w", n.dir, node, err)
	}
	caFile := filepath.Join(n.dir, "nodes", node, "ca.pem")
	ca, err := os.ReadFile(caFile)
	if err != nil {
		return nil, model.Errorf(model.KindNotFound, "the certificate of node %s is missing: %w", node, err)
	}
	if user == "" {
		user = adminName
	}
	if err := model.CheckName(user); err != nil { // the user name becomes part of a file name
		return nil, UsageError{"--user: " + err.Error(), "banyan"}
	}
	var members []string
	for _, m := range found.Members {
		members = append(members, m.API)
	}
	return &Target{
		What: "node " + node + " of " + n.dir, URL: url, members: members, CA: ca, CAFrom: caFile,
		Hint:   "is it running? `banyan topology status --dir " + n.dir + "` shows its state",
		Logins: &NetworkLogins{network: n, node: node, user: user},
	}, nil
}

// NetworkLogins logs in with the passwords in the network's directory, and stores the session there.
type NetworkLogins struct {
	network    *Network
	node, user string
}

func (l *NetworkLogins) secretFile(name string) string {
	return filepath.Join(l.network.dir, "secrets", name)
}

func (l *NetworkLogins) sessionFile() string { return l.secretFile(l.node + "." + l.user + ".session") }

func (l *NetworkLogins) Token() string {
	raw, err := os.ReadFile(l.sessionFile())
	if err != nil {
		return ""
	}
	return strings.TrimSpace(string(raw))
}

func (l *NetworkLogins) Renew(ctx context.Context, client *Client) (string, error) {
	password, err := l.password()
	if err != nil {
		return "", err
	}
	session, err := client.Login(ctx, l.user, password)
	if err != nil {
		return "", err
	}
	if err := atomicfile.Replace(l.sessionFile(), []byte(session.GetToken()+"\n"), 0o600); err != nil {
		return "", model.Errorf(model.KindInternal, "the session cannot be saved: %w", err)
	}
	return session.GetToken(), nil
}

// passwordFile is the file that holds a user's password.
func (l *NetworkLogins) passwordFile(user string) string {
	if user == adminName {
		return l.secretFile(l.node)
	}
	return l.secretFile(l.node + "." + user)
}

// Replace updates a user's stored password, if the network has one.
func (l *NetworkLogins) Replace(user, password string) error {
	file := l.passwordFile(user)
	if _, err := os.Stat(file); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return atomicfile.Replace(file, []byte(password+"\n"), 0o600)
}

func (l *NetworkLogins) password() (string, error) {
	raw, err := os.ReadFile(l.passwordFile(l.user))
	if errors.Is(err, fs.ErrNotExist) {
		return "", &model.Error{
			Kind: model.KindUnauthenticated, Detail: fmt.Sprintf("the network stores no password of user %s for node %s", l.user, l.node),
			Remedy: "give a --user from the topology file, or use `banyan login`",
		}
	}
	if err != nil {
		return "", model.Errorf(model.KindUnauthenticated, "the password of user %s for node %s: %w", l.user, l.node, err)
	}
	return strings.TrimSpace(string(raw)), nil
}
