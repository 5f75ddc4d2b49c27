package auth

import (
	"slices"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/auth/contact"
	"banyan/server/internal/core/controller"
)

// Setting names of users, roles and tokens.
const (
	SettingPassword = "password"
	SettingRoles    = "roles"
	SettingEnabled  = "enabled"
	SettingRules    = "rules"
	SettingPerson   = "person"
	settingHash     = "hash"
	settingExpires  = "expires"
	settingScoped   = "scoped"
	settingScope    = "scope"
	SettingFrom     = "from"

	FunctionCreateToken = "create_token"
)

var ruleColumns = []model.Column{{Name: "pattern", Type: model.TypeString}, {Name: "right", Type: model.TypeString}}

// relatedColumn is stored only if a rule uses it, because older releases refuse it.
var relatedColumn = model.Column{Name: "related", Type: model.TypeBool}

func rulesSetting(description string) model.Setting {
	return model.Option(SettingRules, model.HoldsGrants, model.TableValue(&model.Table{Columns: ruleColumns}), description+" The first rule whose pattern matches a path decides.").ForAdministrators()
}

// NotUndone is why an undo leaves the kinds that decide who has access.
const NotUndone = "changes to users, roles, tokens and sign-in are not undone"

var UserSchema = model.Schema{
	Kind: controller.KindUser, Description: "A user who can log in to this node. The name is the last segment of the path.",
	Traits: model.Traits{
		Status: model.ByQuality, Sends: model.SendsNothing, Stops: model.StopsNothing,
		Tenants: model.Refused, Displays: model.ShowsState, Undo: NotUndone,
	},
	Form: userForm,
	Settings: append([]model.Setting{
		model.SecretOption(SettingPassword, "10 to 256 bytes, stored only as an argon2id hash. If unset, the user cannot log in with a password.").ForAdministrators(),
		model.Option(SettingEnabled, model.Plain, model.Bool(true), "If false, the user's sessions end, logins are refused and API tokens are suspended.").ForAdministrators(),
		model.Option(SettingRoles, model.Plain, model.String(""), "Role names, separated by commas. Their rules apply after the user's own, in this order.").ForAdministrators(),
		userRateSetting(),
		rulesSetting("The user's access rules: a pattern and a right (none, view, operate, configure, administer)."),
	}, append(contact.Settings(), model.Option(SettingTunnels, model.Risk, model.Bool(false),
		"Whether the user may open tunnels to the devices that they can configure. Only this node's administrators of /** can grant it.").AtItsNode(), fromLinkSetting)...),
	Functions: []model.Function{{
		Name: FunctionCreateToken, Right: model.RightAdminister, Local: true,
		Description: "Creates an API token that acts as this user. The token is shown only once.",
		Parameters: []model.Field{
			{Name: "name", Type: model.TypeString, Description: "A label that says what the token is for."},
			{Name: "lifetime", Type: model.TypeDuration, Optional: true, Description: "How long the token is valid, 1m to 87600h. Default 2160h."},
			{Name: "scope", Type: model.TypeTable, Optional: true, Description: "Rules (pattern and right) that restrict the token to less than the user may do."},
			{Name: "from", Type: model.TypeString, Optional: true, Description: "Networks that the token is restricted to, such as 10.1.0.0/16, separated by commas."},
			{Name: SettingTunnels, Type: model.TypeBool, Optional: true, Description: "Whether the token may open tunnels, while its user may."},
		},
		Results: []model.Field{
			{Name: "token", Type: model.TypeString, Secret: true, Description: "The token, for the header Authorization: Bearer TOKEN."},
			{Name: "expires", Type: model.TypeTime, Description: "When the token expires."},
			{Name: "path", Type: model.TypeRef, Description: "The token's context. Remove it to revoke the token."},
		},
	}, createLogin},
}

var roleSchema = model.Schema{
	Kind: controller.KindRole, Description: "A set of access rules that users can share. The name is the last segment of the path.",
	Traits: model.Traits{
		Status: model.ByQuality, Sends: model.SendsNothing, Stops: model.StopsNothing,
		Tenants: model.Refused, Displays: model.ShowsAll, Undo: NotUndone,
	},
	Settings: []model.Setting{rulesSetting("The role's access rules: a pattern and a right."), fromLinkSetting},
}

var foreignSchema = model.Schema{
	Kind: controller.KindForeign, Description: "Restricts a user of another node. The rules never give more than that node was granted.",
	Traits: model.Traits{
		Status: model.ByQuality, Sends: model.SendsNothing, Stops: model.StopsNothing,
		Tenants: model.Refused, Displays: model.ShowsState, Undo: NotUndone,
	},
	Settings: []model.Setting{
		model.TextOption(SettingPerson, model.Plain, "The user and their node, such as alice@hq.").ForAdministrators(),
		rulesSetting("The most that the user may do here: a pattern and a right."),
	},
}

var tokenSchema = model.Schema{
	Kind: controller.KindToken, Description: "An API token of the user above it. Remove it to revoke the token.",
	Traits: model.Traits{
		Status: model.ByQuality, Sends: model.SendsNothing, Stops: model.StopsNothing,
		Tenants: model.Refused, Displays: model.ShowsState, Undo: NotUndone,
		Quoting: []string{"used"}, // it tells when its holder is active
	},
	Form: tokenForm,
	Settings: []model.Setting{
		{Name: settingHash, Type: model.TypeBytes, Secret: true, Description: "SHA-256 of the token."},
		{Name: settingExpires, Means: model.Plain, Type: model.TypeTime, Description: "When the token expires."},
		{Name: settingScoped, Means: model.Safeguard, Type: model.TypeBool, Default: model.Bool(false), Description: "Whether scope restricts the token."},
		{Name: settingScope, Means: model.HoldsGrants, Type: model.TypeTable, Default: model.TableValue(&model.Table{Columns: ruleColumns}),
			Description: "Access rules of the token. An action must be allowed by both these and the user's rules."},
		{Name: SettingFrom, Means: model.Plain, Type: model.TypeString, Default: model.String(""), Description: "Networks that the token may be used from. Empty allows any."},
		{Name: settingLogin, Means: model.Plain, Type: model.TypeString, Description: "Of a device login: the user name that MQTT devices send."},
		{Name: settingBroker, Means: model.Plain, Type: model.TypeString, Description: "Of a device login: the ID of the only broker that accepts it."},
		{Name: SettingPassword, Type: model.TypeString, Secret: true, Description: "Of a device login: the argon2id hash of its password."},
		{Name: settingLifetime, Means: model.Plain, Type: model.TypeDuration, Description: "How long the token was issued for."},
		{Name: SettingTunnels, Means: model.Risk, Type: model.TypeBool, Description: "Whether the token may open tunnels, while its user may."},
	},
	Variables: []model.Variable{
		{Name: variableUsed, Type: model.TypeTime, Description: "When the token was last used, updated every few seconds."},
		{Name: VariableUsedFrom, Type: model.TypeString, Description: "The address that the token was last used from."},
		{Name: variablePaused, Type: model.TypeString, Description: "Why the token is paused or held; otherwise empty, or without a value."},
		{Name: variableProblem, Type: model.TypeString, Description: "Says so if the token is in use, and is paused or will be within a week."},
	},
}

// rulesOf parses a table of rules.
func rulesOf(v model.Value) ([]access.Rule, error) {
	table := v.Table()
	if table == nil {
		return nil, nil
	}
	pattern := -1
	right := -1
	related := -1
	known := 2
	for i, c := range table.Columns {
		switch {
		case c.Name == relatedColumn.Name && c.Type == relatedColumn.Type:
			related, known = i, 3
		case c.Type != model.TypeString:
		case c.Name == "pattern":
			pattern = i
		case c.Name == "right":
			right = i
		}
	}
	wellFormed := pattern >= 0 && right >= 0 && len(table.Columns) == known
	if len(table.Rows) > 0 && !wellFormed {
		return nil, model.Errorf(model.KindInvalid, "rules are a table of the columns pattern and right, both strings, and optionally related, a bool")
	}
	var rules []access.Rule
	for i, row := range table.Rows {
		p, err := model.ParsePattern(row[pattern].Text())
		if err != nil {
			return nil, model.Errorf(model.KindInvalid, "rule %d: %w", i+1, err)
		}
		r, err := model.ParseRight(row[right].Text())
		if err != nil {
			return nil, model.Errorf(model.KindInvalid, "rule %d: %w", i+1, err)
		}
		rules = append(rules, access.Rule{Pattern: p, Right: r, Related: related >= 0 && row[related].Bool()})
	}
	return rules, nil
}

// RulesValue encodes rules as the table that users, roles and tokens store.
func RulesValue(rules []access.Rule) model.Value {
	table := &model.Table{Columns: ruleColumns}
	if slices.ContainsFunc(rules, func(r access.Rule) bool { return r.Related }) {
		table.Columns = append(slices.Clone(ruleColumns), relatedColumn)
	}
	for _, r := range rules {
		row := []model.Value{model.String(r.Pattern.String()), model.String(r.Right.String()), model.Bool(r.Related)}
		table.Rows = append(table.Rows, row[:len(table.Columns)])
	}
	return model.TableValue(table)
}
