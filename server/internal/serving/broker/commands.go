package broker

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"banyan/access"
	"banyan/devices/mqtt"
	"banyan/model"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/senders"
	"banyan/store"
)

// errCommand marks the error of a command that needs more rights than its topic does. Its text ends
// the error message.
var errCommand = errors.New("for this command")

// Prefixes of the audit row of a command that is a client's last will.
const (
	formWillSet  = "as its last will: "
	formWillSent = "by its last will: "
)

const (
	hintCommand = "If the client should send such commands, give its user and its token the right configure there. " +
		"The audit log lists what it has sent."
	hintOutputs = " To let all clients with the right operate switch outputs, set " + mqtt.SettingOperateOutputs + " on the broker."
)

// pathOf returns the path of a context below the broker.
func (b *broker) pathOf(segments []string) (model.Path, error) {
	return model.ParsePath(b.path.String() + "/" + strings.Join(segments, "/"))
}

// checkCommand authorizes a command whose topic the client may publish to, and reports a refusal.
func (c *client) checkCommand(request *mqtt.Request) error {
	d, err := c.decider()
	if err != nil {
		return err
	}
	if c.isHeld() {
		return auth.ErrHeld
	}
	for _, segments := range request.Contexts {
		path, err := c.broker.pathOf(segments)
		if err != nil {
			return err
		}
		if !c.has(d, request.Need, access.Entity{Path: path}) {
			user := c.caller.Principal.Chain.Person.Name
			err = model.Errorf(model.KindDenied, "%s needs %s on %s %w", user, request.Need, path, errCommand)
			c.noteRefusedCommand(request, err)
			return err
		}
	}
	return nil
}

// auditCommand records the outcome of a command. form is formWillSet, formWillSent or empty.
func (c *client) auditCommand(topic, form string, request *mqtt.Request, err error) {
	path, _ := c.broker.pathOf(request.Contexts[0]) // the root if it is too long
	row := store.Audit{
		Who: c.caller.Principal.Chain.String(), From: audit.Text(fmt.Sprintf("%s, client %.64q", c.caller.From, c.id)),
		Operation: "publish", Path: audit.Text(path.String()), Outcome: audit.OutcomeDone,
		What: audit.Text(strings.TrimSpace(fmt.Sprintf("%s%.200s %.64s", form, topic, request.Action))),
	}
	if err != nil {
		row.Outcome = audit.Text(audit.FailedText(err))
	}
	c.broker.trail.add(trailSource{c.owner, request.Guarded}, trailTopic{topic, err != nil}, row)
}

// auditWill records a last will that is an allowed command. CheckWill records the refused ones.
func (c *client) auditWill(r *mqtt.Route, payload []byte, form string) {
	if request, isCommand := c.broker.gateway.Request(r, payload); isCommand && c.checkCommand(&request) == nil {
		c.auditCommand(r.Topic, form, &request, nil)
	}
}

// maxRowsPerCommit keeps a commit of audit rows small.
const maxRowsPerCommit = 1000

// recordCommands writes the audit rows that are due.
func (b *broker) recordCommands(ctx context.Context, stopping bool) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), audit.RecordWait)
	defer cancel()
	for rows := range slices.Chunk(b.trail.take(stopping), maxRowsPerCommit) {
		if err := b.Audit.Write(ctx, rows...); err != nil {
			b.Log.Warn("commands of MQTT clients could not be audited", "broker", b.path, "rows", len(rows), "error", err)
		}
	}
}

// noteRefusedCommand reports the client to the sender-problem alert. An anonymous client is reported
// under the broker's own ID.
func (c *client) noteRefusedCommand(request *mqtt.Request, err error) {
	sender, known := c.senderID()
	if !known {
		own, _ := c.broker.Tree.Lookup(c.broker.path)
		sender = own.ID
	}

	hint := hintCommand
	if !request.Guarded && !c.broker.operateOutputs {
		hint += hintOutputs
	}
	c.broker.Auth.Senders.Note(sender, senders.Outcome{
		To: c.broker.path, Cause: fmt.Sprintf("client %.64q: %v", c.id, err), Hint: hint, Partial: true, Command: true,
	})
}
