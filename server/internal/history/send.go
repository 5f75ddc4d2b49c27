package history

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/controller"
	"banyan/server/internal/history/archive"
	"banyan/server/internal/history/remotewrite"
	"banyan/tree"

	names "github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/model/value"
	"github.com/prometheus/prometheus/prompb"
)

const (
	kindRemoteWrite = "remote-write"
	samplesPerWrite = 10_000
)

var remoteWriteSchema = func() model.Schema {
	settings := append([]model.Setting{
		{Name: "url", Description: "Where to send, like http://metrics.example:8428/api/v1/write."},
		{Name: "token", Secret: true, Description: "A bearer token."},
		{Name: "username", Description: "For HTTP basic authentication, without a token."},
		{Name: "password", Secret: true, Description: "For HTTP basic authentication."},
		{Name: "tenant", Description: "Sent as X-Scope-OrgID, for Mimir and Cortex."},
		{Name: "ca", Description: "CA certificates in PEM to trust instead of the system's."},
	}, jobSettings(time.Hour)...)
	for i := range settings {
		settings[i].Type, settings[i].Right = cmp.Or(settings[i].Type, model.TypeString), model.RightAdminister
	}
	return model.Schema{
		Kind: kindRemoteWrite, Settings: settings, Variables: jobVariables,
		Description: "Sends the recorded numbers of own and mounted variables to a store that accepts Prometheus remote write.",
	}
}()

func clientOf(setting func(string) model.Value) (*remotewrite.Client, error) {
	return remotewrite.New(remotewrite.Config{
		URL: setting("url").Text(), CA: setting("ca").Text(), Tenant: setting("tenant").Text(),
		Token: setting("token").Text(), Username: setting("username").Text(), Password: setting("password").Text(),
	})
}

type remoteWrites struct{ controller.Passive }

// Check lets nobody send what they may not see: the node reads for a remote-write without limits.
func (remoteWrites) Check(_ context.Context, p *controller.Proposal) error {
	if p.Op == controller.OpRemove {
		return nil
	}
	if p.Rights.CanGrant(p.By, []access.Rule{{Pattern: model.Everything, Right: model.RightView}}) != nil {
		return model.Errorf(model.KindDenied, "a %s can send any variable of this node, so it needs the right to view all of them", kindRemoteWrite)
	}
	_, badOption := jobOptionsOf(p.After)
	_, badClient := clientOf(p.After)
	return cmp.Or(checkPlace(p), badOption, badClient)
}

// sender is the sink of a remote-write.
type sender struct {
	*History
	id     string
	client *remotewrite.Client
}

func (h *History) newSender(ctx context.Context, c *tree.Context) (sink, error) {
	var unread error
	client, err := clientOf(func(name string) model.Value {
		if !c.Schema.Settings[c.Schema.SettingIndex(name)].Secret {
			return c.SettingNamed(name)
		}
		secret, err := h.cfg.Store.Secret(ctx, c.ID, name)
		unread = cmp.Or(unread, err)
		return secret
	})
	return &sender{History: h, id: c.ID.String(), client: client}, cmp.Or(unread, err)
}

func (*sender) wants(key seriesKey) bool { return archive.Numeric(key.Type) }

func (s *sender) close() { s.client.Close() }

// begin stores the cursors of new series at once, so that a restart does not move their beginning.
func (s *sender) begin(ctx context.Context, series []*followed) error {
	cursors, err := s.archive.Cursors(ctx, s.id)
	if err != nil {
		return err
	}
	added := map[archive.Identity]int64{}
	for _, one := range series {
		if sent, known := cursors[one.key.Identity()]; known {
			one.from = sent + 1
		} else {
			added[one.key.Identity()] = one.from - 1
		}
	}
	return s.archive.SaveCursors(ctx, s.id, added)
}

func (s *sender) take(ctx context.Context, pages []page) error {
	var all []prompb.TimeSeries
	cursors, labelsOf := map[archive.Identity]int64{}, s.cfg.Labels()
	for _, p := range pages {
		if len(p.points) == 0 {
			continue
		}
		samples := make([]prompb.Sample, len(p.points))
		for i, point := range p.points {
			samples[i] = prompb.Sample{Timestamp: point.Time, Value: math.Float64frombits(value.StaleNaN)}
			if point.Good() {
				samples[i].Value = point.Number(p.key.Type)
			}
		}
		all = append(all, prompb.TimeSeries{Labels: classicLabels(labelsOf(p.context, p.variable)), Samples: samples})
		cursors[p.key.Identity()] = samples[len(samples)-1].Timestamp
	}
	if len(all) == 0 {
		return nil
	}
	err := s.client.Write(ctx, all)
	if errors.Is(err, remotewrite.ErrRejected) {
		err = rejection{err}
	} else if err != nil {
		return err
	}
	// Without the cursors, samples are sent twice after a restart; that is no reason to stop sending.
	if unsaved := s.archive.SaveCursors(context.WithoutCancel(ctx), s.id, cursors); unsaved != nil && ctx.Err() == nil {
		s.cfg.Log.Warn("the position of a remote write cannot be saved", "error", unsaved)
	}
	return err
}

// classicLabels replaces the characters in names that Remote-Write 1.0 does not allow.
func classicLabels(set labels.Labels) (list []prompb.Label) {
	set.Range(func(l labels.Label) {
		if l.Name == names.MetricNameLabel {
			l.Value = names.EscapeName(l.Value, names.UnderscoreEscaping)
		}
		list = append(list, prompb.Label{Name: names.EscapeName(l.Name, names.UnderscoreEscaping), Value: l.Value})
	})
	slices.SortStableFunc(list, func(a, b prompb.Label) int { return cmp.Compare(a.Name, b.Name) })
	return slices.CompactFunc(list, func(a, b prompb.Label) bool { return a.Name == b.Name })
}
