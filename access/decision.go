package access

import (
	"fmt"

	"banyan/model"
)

// Cause is the basis of a decision.
type Cause uint8

// Causes of a decision. CauseRule and CauseGrant compare rights; the others always deny.
const (
	CauseRule       Cause = iota // one of the user's rules matched, or none did
	CauseGrant                   // the peer's grant
	CauseUnknown                 // the principal is unknown, or is not the connection's verified peer
	CauseNobody                  // an action over a link names no user
	CauseLocal                   // the entity can be used only on the node itself
	CauseProtected               // an action over a link on links, exports, mounts or the node
	CauseUndeclared              // the schema declares no right for it
	CauseSupport                 // a remote support function whose requirements are not met
	CauseChannel                 // a change of a channel's destination whose requirements are not met
	CauseFromLink                // the entity is local-only, and the user's access was set over a link
)

// SettingFromLink is the setting of users and roles that Config.FromLink is made from.
const SettingFromLink = "from_link"

// Decision is the answer to a Question, with the reasons for it.
type Decision struct {
	Allowed   bool
	Visible   bool // if false, the refusal must look like "not found"; see Err
	Cause     Cause
	Rule      int         // 1-based number of the matching rule; 0 if none matched or rules did not apply
	Scope     string      // the scope that Rule belongs to; empty for the user's own rules
	Export    string      // over a link, the export that grants the highest right
	Node      string      // the node that decided
	Person    Person      // the requesting user; Node is empty for a local user
	Neighbour string      // the peer that forwarded the request; empty for a local user
	Has       model.Right // the right that the principal has
	Need      model.Right // the required right, which may be higher than Question.Need

	Restricted bool     // Has was lowered by the restriction that came with the request
	Withheld   Withheld // what the action needs and Export withholds
	Lacks      Lack     // for CauseSupport: what is missing; in an earlier node's export if Restricted

	ChannelLacks ChannelLack // the same for CauseChannel
}

// Explain describes the decision for the audit log and for users who may see the entity. For
// example: "denied by berlin, rule 3: alice@hq has operate, configure is needed".
func (d Decision) Explain() string {
	verdict := "denied"
	if d.Allowed {
		verdict = "allowed"
	}
	return verdict + " by " + d.Node + d.reason()
}

// reason returns the part of Explain after the node's name. Users see it through model.ErrorCode.Plain.
func (d Decision) reason() string {
	if d.Restricted && d.Cause <= CauseGrant {
		return ", with the rights that " + d.Neighbour + " passed on" + d.compared(d.Person.String())
	}
	if d.isWithheld() {
		return fmt.Sprintf(", export %s: its setting %s is false", d.Export, d.Withheld.Setting())
	}
	switch d.Cause {
	case CauseUnknown:
		return ": the caller is not known here"
	case CauseNobody:
		return fmt.Sprintf(": %s names no person, and acting is granted to people", d.Neighbour)
	case CauseLocal:
		return fmt.Sprintf(": this can be done at %s itself only, not over a link", d.Node)
	case CauseFromLink:
		return fmt.Sprintf(": this cannot be done over a link, and the password, rules or roles of %s were set over one", d.Person)
	case CauseProtected:
		return fmt.Sprintf(": links, exports, mounts and the node itself are changed at %s only, not over a link", d.Node)
	case CauseSupport:
		return d.supportReason()
	case CauseChannel:
		return d.channelReason()
	case CauseUndeclared:
		return ": no right is declared for this, so nobody has it"
	case CauseGrant:
		where := ", no export selects it"
		if d.Export != "" {
			where = ", export " + d.Export
		}
		return where + d.compared(d.Neighbour)
	}
	whose := ""
	if d.Scope != "" {
		whose = " of " + d.Scope
	}
	where := ", no rule" + whose + " matches"
	if d.Rule > 0 {
		where = fmt.Sprintf(", rule %d", d.Rule) + whose
	}
	return where + d.compared(d.Person.String())
}

// Code returns the reason for a denial and its subject. Both are empty if the request is allowed.
func (d Decision) Code() (code model.ErrorCode, subject string) {
	switch {
	case d.Allowed:
		return "", ""
	case d.Cause == CauseUnknown:
		return model.CodeUnknownCaller, ""
	case d.Cause == CauseNobody:
		return model.CodeNoUser, ""
	case d.Cause == CauseLocal, d.Cause == CauseProtected, d.isWithheld():
		return model.CodeLocalOnly, ""
	case d.Cause == CauseChannel:
		return d.channelCode()
	case d.Cause == CauseUndeclared:
		return model.CodeUndeclared, ""
	case d.Cause == CauseSupport && d.Lacks == lacksGrant && !d.Restricted:
		return CodeSupport, d.Export
	case d.Cause == CauseSupport:
		return CodeSupport, ""
	case d.Restricted:
		return model.CodeRule, ""
	case d.Cause == CauseGrant && d.Export == "":
		return model.CodeNoExport, ""
	case d.Cause == CauseGrant:
		return model.CodeExport, d.Export
	case d.Scope != "":
		return model.CodeScope, ""
	case d.Rule == 0:
		return model.CodeNoRule, ""
	}
	return model.CodeRule, ""
}

func (d Decision) isWithheld() bool { return !d.Allowed && d.Cause == CauseGrant && d.Withheld != 0 }

func (d Decision) compared(who string) string {
	if d.Allowed {
		return fmt.Sprintf(": %s has %s", who, d.Has)
	}
	return fmt.Sprintf(": %s has %s, %s is needed", who, d.Has, d.Need)
}

// Err returns nil if the request is allowed, NotFound if the entity is hidden from the caller, and
// otherwise a denial with the reason. op is the attempted operation, and at is the address as the
// caller gave it.
func (d Decision) Err(op string, at model.Address) error {
	switch {
	case d.Allowed:
		return nil
	case !d.Visible:
		return NotFound(op, at)
	}
	code, subject := d.Code()
	denial := &model.Error{Kind: model.KindDenied, Code: code, Subject: subject, Op: op, Path: at.Path, Name: at.Name, Node: d.Node, Detail: d.Explain()}
	if code == CodeSupport && subject != "" {
		denial.Remedy = SupportHint(d.Node, subject)
	}
	if d.Cause == CauseFromLink {
		denial.Remedy = "an administrator of /** can set " + SettingFromLink + " to false on the user and on their roles"
	}
	if code == CodeChannel {
		denial.Remedy = ChannelHint(d.Node, subject)
	}
	return denial
}

// NotFound returns the error for both absent and hidden entities. It contains only what the caller
// sent: naming a node or a rule would reveal that a hidden entity exists. Use it for an absent
// entity regardless of the caller's rights.
func NotFound(op string, at model.Address) *model.Error {
	return &model.Error{Kind: model.KindNotFound, Op: op, Path: at.Path, Name: at.Name, Detail: "nothing is there that you may see"}
}
