package revocations

import (
	"bytes"
	"encoding/json"
	"io"
	"os"
	"slices"
	"strings"

	"banyan/model"
	"banyan/pki"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/federation/links"
	"banyan/store"
	"banyan/store/backup"
)

// A record is a plain first line, and JSON that is encrypted with the node's key for secrets. Every backup
// has that key, so a record needs no other, and cannot be forged by whoever stores it.
const (
	suffix   = ".revocations"
	magic    = "banyan-revocations 1\n"
	maxBytes = 256 << 20
)

// record says who had access at one time. Whatever a backup has beyond that has been revoked, so one record
// serves all earlier backups, and does not grow with time.
type record struct {
	Time     model.Time     `json:"time"`
	Revision model.Revision `json:"revision"`
	Chain    model.Chain    `json:"chain"`
	// Revoked is the number of a revision that includes the latest revocation.
	Revoked uint64 `json:"revoked"`
	State   state  `json:"state"`
	// Anchors has the contexts at the paths that rules and exports name.
	Anchors map[string]model.ContextID `json:"anchors,omitempty"`
}

// fileName differs after each restore, so that a test restore never replaces the record of the real node.
func fileName(node model.NodeID, s *store.Store) string {
	if len(s.Restores()) == 0 {
		return node.Short() + suffix
	}
	return node.Short() + "-" + auth.LastRestore(s)[:8] + suffix
}

// follows reports whether the record is of a node that had everything in a backup.
func (r *record) follows(made model.Revision) bool {
	return r.Chain.Holds(made) && r.Revision.Number >= made.Number
}

func seal(sealer *pki.Sealer, purpose string, content any) []byte {
	plain, _ := json.Marshal(content) // plain fields
	return append([]byte(magic), sealer.Seal(plain, model.ContextID{}, purpose)...)
}

func writeFile(name string, content []byte) error {
	return backup.PutFile(name, func(to *os.File) error {
		_, err := to.Write(content)
		return err
	})
}

// readFile reads what seal has made.
func readFile(name string, sealer *pki.Sealer, purpose string, content any) error {
	file, err := os.Open(name)
	if err != nil {
		return err
	}
	defer file.Close()
	raw, err := io.ReadAll(io.LimitReader(file, maxBytes))
	if err != nil {
		return err
	}

	plain, err := sealer.Open(bytes.TrimPrefix(raw, []byte(magic)), model.ContextID{}, purpose)
	if err != nil || json.Unmarshal(plain, content) != nil {
		return model.Errorf(model.KindCorrupt, "%s is damaged, or is not of this node", name)
	}
	return nil
}

// mapPrefixes replaces the part before the first wildcard of each pattern in the state's rules and exports.
func (s state) mapPrefixes(replace func(model.Path) model.Path) {
	rewrite := func(v model.Value) model.Value {
		items := strings.Split(v.Text(), ",")
		for i, item := range items {
			pattern, err := model.ParsePattern(strings.TrimSpace(item))
			if err == nil && !pattern.Prefix().IsRoot() {
				items[i] = strings.Replace(item, pattern.Prefix().String(), replace(pattern.Prefix()).String(), 1)
			}
		}
		return model.String(strings.Join(items, ","))
	}

	for _, e := range s {
		for _, name := range []string{auth.SettingRules, links.SettingPaths, links.SettingRoot} {
			switch v := e.value(name); v.Type() {
			case model.TypeString:
				e.Settings[name] = encode(rewrite(v))
			case model.TypeTable:
				table := v.Table() // decoded just now, so nothing shares it
				at := slices.IndexFunc(table.Columns, func(c model.Column) bool { return c.Name == "pattern" })
				for _, row := range table.Rows {
					if at >= 0 {
						row[at] = rewrite(row[at])
					}
				}
				e.Settings[name] = encode(model.TableValue(table))
			default:
			}
		}
	}
}

// undoMoves makes the record's patterns name contexts where a backup has them. A rule that has followed a
// context to its new path would otherwise no longer protect it.
func (r *record) undoMoves(paths map[model.ContextID]model.Path) {
	r.State.mapPrefixes(func(now model.Path) model.Path {
		if before, there := paths[r.Anchors[now.String()]]; there {
			return before
		}
		return now
	})
}
