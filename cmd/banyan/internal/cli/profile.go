package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"banyan/internal/sys/atomicfile"
	"banyan/model"
)

// DefaultProfile is the profile that is used without --profile.
const DefaultProfile = "default"

// Profile is a saved login, in a file that only its owner can read.
type Profile struct {
	URL     string `json:"url"`
	CA      string `json:"ca,omitempty"`      // PEM; empty for the system's CAs
	CAFile  string `json:"ca_file,omitempty"` // where it came from, for messages
	User    string `json:"user"`
	Node    string `json:"node,omitempty"` // the node's own name
	Token   string `json:"token"`
	Expires string `json:"expires,omitempty"`
	// Members are the API addresses of a cluster's members, for when URL does not answer.
	Members []string `json:"members,omitempty"`
	// SSO says that the user signs in through an identity provider: Provider, or the only one.
	SSO      bool   `json:"sso,omitempty"`
	Provider string `json:"provider,omitempty"`
}

// Resolve finds the node that the flags select.
func (c *Invocation) Resolve() (*Target, error) {
	if c.Net != "" {
		if c.Profile != "" {
			return nil, UsageError{"--net and --profile each name a node: give one of them", "banyan"}
		}
		n, err := OpenNetwork(c.Net)
		if err != nil {
			return nil, err
		}
		return n.target(c.Node, c.User)
	}
	if c.Node != "" || c.User != "" {
		return nil, UsageError{"--node and --user need --net; a profile already names both", "banyan"}
	}
	name := c.Profile
	if name == "" {
		name = DefaultProfile
	}
	p, err := ReadProfile(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, c.NoProfile(name)
	}
	if err != nil {
		return nil, model.Errorf(model.KindInvalid, "profile %s: %w", name, err)
	}
	return p.Target(name), nil
}

// NoProfile is the error for a profile that does not exist.
func (c *Invocation) NoProfile(name string) error {
	if c.Profile == "" {
		return UsageError{"which node? Give --net DIR --node NAME, or log in once with `banyan login URL`", "banyan"}
	}
	detail := "there is no profile " + name
	if names := profileNames(); len(names) > 0 {
		detail += "; there are " + strings.Join(names, ", ")
	}
	return &model.Error{Kind: model.KindNotFound, Detail: detail, Remedy: "`banyan login URL --profile " + name + "` makes it"}
}

// Target is the node of a profile.
func (p *Profile) Target(name string) *Target {
	t := &Target{What: "profile " + name, URL: p.URL, members: p.Members, CAFrom: p.CAFile, Hint: "is the node running?", Logins: &ProfileLogins{p, name}}
	if p.Node != "" {
		t.What = "node " + p.Node
	}
	if p.CA != "" {
		t.CA = []byte(p.CA)
	}
	return t
}

// ProfileLogins supplies the token of a profile. No password is stored, so only the user can renew
// it.
type ProfileLogins struct {
	Profile *Profile
	Name    string
}

func (l *ProfileLogins) Token() string { return l.Profile.Token }

func (l *ProfileLogins) Renew(context.Context, *Client) (string, error) {
	loginCommand := "banyan login " + l.Profile.URL
	switch {
	case l.Profile.Provider != "":
		loginCommand += " --provider " + l.Profile.Provider
	case l.Profile.SSO:
		loginCommand += " --sso"
	case l.Profile.User != "":
		loginCommand += " --name " + l.Profile.User
	}
	if l.Profile.CAFile != "" {
		loginCommand += " --ca " + l.Profile.CAFile
	}
	if l.Name != DefaultProfile {
		loginCommand += " --profile " + l.Name
	}
	detail := fmt.Sprintf("the session of profile %s has ended", l.Name)
	if l.Profile.Token == "" {
		detail = fmt.Sprintf("nobody is logged in with profile %s", l.Name)
	}
	return "", &model.Error{Kind: model.KindUnauthenticated, Detail: detail, Remedy: "log in again: " + loginCommand}
}

// profileDir is the folder of the profiles.
func profileDir() (string, error) {
	if dir := os.Getenv("BANYAN_CONFIG"); dir != "" {
		return dir, nil
	}
	base, err := os.UserConfigDir()
	if err != nil {
		return "", fmt.Errorf("set BANYAN_CONFIG: %w", err)
	}
	return filepath.Join(base, "banyan"), nil
}

// ProfileFile returns the path of the file that stores a profile.
func ProfileFile(name string) (string, error) {
	if err := model.CheckName(name); err != nil {
		return "", fmt.Errorf("the name of a profile: %w", err)
	}
	dir, err := profileDir()
	return filepath.Join(dir, name+".json"), err
}

// profileNames lists the saved profiles.
func profileNames() []string {
	dir, err := profileDir()
	if err != nil {
		return nil
	}
	files, _ := filepath.Glob(filepath.Join(dir, "*.json")) // cannot fail: the pattern is valid
	var names []string
	for _, file := range files {
		names = append(names, strings.TrimSuffix(filepath.Base(file), ".json"))
	}
	return names
}

// ReadProfile loads a stored profile.
func ReadProfile(name string) (*Profile, error) {
	file, err := ProfileFile(name)
	if err != nil {
		return nil, err
	}
	raw, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	p := &Profile{}
	if err := json.Unmarshal(raw, p); err != nil {
		return nil, fmt.Errorf("%s is damaged: %w", file, err)
	}
	p.URL, err = APIURL(p.URL)
	return p, err
}

// Write saves the profile.
func (p *Profile) Write(name string) error {
	file, err := ProfileFile(name)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return err
	}
	encoded, err := json.MarshalIndent(p, "", "  ")
	if err != nil {
		return err
	}
	return atomicfile.Replace(file, append(encoded, '\n'), 0o600)
}
