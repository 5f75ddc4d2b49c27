package federation

import (
	"slices"

	"banyan/model"
	"banyan/server/internal/auth"
	"banyan/server/internal/controller"
	"banyan/server/internal/enrolment"
	"banyan/server/internal/links"
	"banyan/server/internal/offsite"
	"banyan/server/internal/replication"
)

var LinksSchema = model.Schema{
	Kind: controller.KindLinks, Description: "Links to other nodes.",
	Settings: links.LinksSettings,
	Functions: slices.Concat(enrolment.InvitationFunctions, links.NodeFunctions, []model.Function{
		{Name: links.FunctionInvite, Right: model.RightAdminister, Local: true,
			Description: "Makes a link and an invitation to it, which another node redeems once.",
			Parameters: []model.Field{
				{Name: "name", Type: model.TypeString, Description: "Of the link."},
				{Name: "role", Type: model.TypeString, Description: "This node's part: consumer (it sees the other's tree) or provider."},
				{Name: "mount", Type: model.TypeString, Optional: true, Description: "For a consumer: where the other's tree is to hang."},
				{Name: "paths", Type: model.TypeString, Optional: true, Description: "For a provider: patterns of what is shown, separated by commas, by default /**."},
				{Name: "right", Type: model.TypeString, Optional: true, Description: "For a provider: the highest right that is granted, by default view."},
				{Name: links.SettingSecrets, Type: model.TypeBool, Optional: true, Description: "For a provider: lets the consumer write secret settings, such as the passwords of devices. It can never read them."},
				{Name: "dials", Type: model.TypeString, Optional: true, Description: "Who opens connections: joiner (the default) or inviter."},
				{Name: "expires", Type: model.TypeDuration, Optional: true, Description: "How long the invitation holds, by default 15m."},
				{Name: "addresses", Type: model.TypeString, Optional: true, Description: "Where this node is reached, host:port separated by commas; by default where it listens, or the names and addresses of the machine where that is everywhere."},
				links.ProxyParameters[0], links.ProxyParameters[1], links.ProxyParameters[2],
			},
			Results: []model.Field{
				{Name: "token", Type: model.TypeString, Secret: true, Description: "To be pasted at the other node. It is shown once."},
				{Name: "expires", Type: model.TypeTime, Description: "When it ends."},
			}},
		{Name: links.FunctionJoin, Right: model.RightAdminister, Local: true,
			Description: "Redeems an invitation of another node.",
			Parameters: []model.Field{
				{Name: "token", Type: model.TypeString, Secret: true, Description: "The invitation."},
				{Name: "name", Type: model.TypeString, Optional: true, Description: "Of the link here, by default the other node's name."},
				{Name: "paths", Type: model.TypeString, Optional: true, Description: "As provider: patterns of what is shown, by default /**."},
				{Name: "right", Type: model.TypeString, Optional: true, Description: "As provider: the highest right that is granted, by default view."},
				{Name: links.SettingSecrets, Type: model.TypeBool, Optional: true, Description: "As provider: lets the consumer write secret settings, such as the passwords of devices. It can never read them."},
				{Name: "mount", Type: model.TypeString, Optional: true, Description: "As consumer: where the other's tree is to hang."},
				{Name: "addresses", Type: model.TypeString, Optional: true, Description: "Where this node is reached, where the inviter dials."},
				links.ProxyParameters[0], links.ProxyParameters[1], links.ProxyParameters[2],
			},
			Results: []model.Field{
				{Name: "link", Type: model.TypeString, Description: "Name of the link here."},
				{Name: "peer", Type: model.TypeString, Description: "Name of the other node."},
			}},
	}),
}

var linkSchema = model.Schema{
	Kind: controller.KindLink, Description: "A link to another node.",
	Settings: slices.Concat([]model.Setting{
		{Name: links.SettingPeer, Type: model.TypeString, Right: model.RightAdminister, Local: true, Description: "ID of the other node; empty while nobody has joined."},
		{Name: links.SettingPeerName, Type: model.TypeString, Right: model.RightAdminister, Description: "What this node calls the other one."},
		{Name: links.SettingRole, Type: model.TypeString, Right: model.RightAdminister, Local: true, Description: "This node's part: consumer or provider."},
		{Name: links.SettingDials, Type: model.TypeBool, Right: model.RightAdminister, Description: "Whether this node opens the connections."},
		{Name: links.SettingAddresses, Type: model.TypeString, Right: model.RightAdminister, Description: "Where the other node is reached, host:port separated by commas, the preferred one first."},
		links.ProxySettings[0], links.ProxySettings[1], links.ProxySettings[2],
		{Name: auth.SettingEnabled, Type: model.TypeBool, Default: model.Bool(true), Right: model.RightAdminister, Description: "False ends the link until it is true again."},
		{Name: links.SettingRevoked, Type: model.TypeBool, Default: model.Bool(false), Right: model.RightAdminister, Description: "True ends the link for good."},
		{Name: links.SettingRoots, Type: model.TypeBytes, Right: model.RightAdminister, Local: true, Description: "The root certificate that is pinned for the other node, DER."},
		{Name: links.SettingInvitation, Type: model.TypeBytes, Secret: true, Right: model.RightAdminister, Local: true, Description: "SHA-256 of the invitation's secret."},
		{Name: links.SettingInvitedTill, Type: model.TypeTime, Right: model.RightAdminister, Local: true, Description: "When the invitation ends."},
		{Name: links.SettingInvitedBy, Type: model.TypeString, Right: model.RightAdminister, Local: true, Description: "Who made the invitation."},
		{Name: links.SettingAttempt, Type: model.TypeBytes, Secret: true, Right: model.RightAdminister, Local: true, Description: "By which attempt the invitation was redeemed."},
	}, []model.Setting{links.BeatSetting}, offsite.KeepSettings, links.LifeSettings, links.MemberSettings),
	Variables: slices.Concat([]model.Variable{
		{Name: links.VariableState, Type: model.TypeString, Description: "invited, connecting, starting, up, partial (some of what it carries is not up), idle (it carries nothing), stalled, stale, refused, withdrawn, disabled, revoked."},
		{Name: links.VariableSince, Type: model.TypeTime, Description: "Since when it is in this state."},
		{Name: links.VariableLag, Type: model.TypeDuration, Description: "How long the newest heartbeat took both ways."},
		{Name: links.VariableSkew, Type: model.TypeDuration, Description: "How far the other node's clock is ahead of this one's, negative for behind."},
		{Name: controller.VariableDetail, Type: model.TypeString, Description: "Why it is in this state."},
		{Name: links.VariableAddress, Type: model.TypeString, Description: "Where the other end of the connection is."},
		{Name: links.VariableRoute, Type: model.TypeString, Description: "How this node dialled it: the address, and the proxy."},
		{Name: links.VariableProblem, Type: model.TypeString, Description: "Why there was no connection the last time that there was none."},
		{Name: links.VariableProblemAt, Type: model.TypeTime, Description: "When that was."},
	}, []model.Variable{links.DetectionVariable}, links.BytesVariables, offsite.KeepVariables, links.LifeVariables, links.RehearsalVariables),
	Functions: slices.Concat([]model.Function{{
		Name: links.FunctionRevoke, Right: model.RightAdminister, Idempotent: true, Description: "Ends the link for good; its connections end at once.",
	}, enrolment.RecoverFunction, links.ReadmitFunction, enrolment.InviteAgainFunction, explainLinkFunction}, links.RehearsalFunctions),
}

var ExportSchema = model.Schema{
	Kind: controller.KindExport, Description: "What is shown over a link, and up to which right it may be acted on.",
	Settings: slices.Concat([]model.Setting{
		{Name: controller.SettingLinks, Type: model.TypeString, Right: model.RightAdminister, Description: "Names of the links over which it is shown, separated by commas."},
		{Name: links.SettingPaths, Type: model.TypeString, Default: model.String("/**"), Right: model.RightAdminister, Description: "Patterns, separated by commas."},
		{Name: links.SettingRight, Type: model.TypeString, Default: model.String("view"), Right: model.RightAdminister, Description: "view, operate, configure or administer."},
		{Name: links.SettingRoot, Type: model.TypeString, Default: model.String("/"), Right: model.RightAdminister, Description: "The path that the other node sees as the root."},
		{Name: links.SettingKinds, Type: model.TypeString, Right: model.RightAdminister, Description: "Only contexts of these kinds, separated by commas; empty is all."},
		{Name: links.SettingExceptKinds, Type: model.TypeString, Right: model.RightAdminister, Description: "No contexts of these kinds."},
		{Name: links.SettingSecrets, Type: model.TypeBool, Default: model.Bool(false), Right: model.RightAdminister, Description: "Whether secret settings can be known of and written."},
		{Name: links.SettingPeople, Type: model.TypeBool, Default: model.Bool(false), Right: model.RightAdminister, Description: "Whether users and roles are shown."},
	}, links.EntitySettings),
	Functions: []model.Function{links.PreviewFunction},
}

var mountSchema = model.Schema{
	Kind: controller.KindMount, Description: "Where the tree of another node hangs in this one.",
	Settings: slices.Concat([]model.Setting{
		{Name: controller.SettingLink, Type: model.TypeString, Right: model.RightAdminister, Description: "Name of the link."},
		{Name: links.SettingExport, Type: model.TypeString, Right: model.RightAdminister, Description: "Name of what the other node shows; empty is the only one, or the one that the link was made with."},
		{Name: controller.SettingPath, Type: model.TypeString, Right: model.RightAdminister, Description: "The path; nothing of this node may lie there."},
		links.PaceSettings[0], links.PaceSettings[1], links.MemorySetting, replication.CopySetting, replication.CopyWhereSetting,
	}, links.PermitSettings),
	Variables: []model.Variable{
		{Name: links.VariableState, Type: model.TypeString, Description: "good, stale, withdrawn where the other node shows it no more, refused, or loop where something was refused since it came from here."},
		{Name: links.VariableSince, Type: model.TypeTime, Description: "Since when it is in this state."},
		{Name: links.VariableMounted, Type: model.TypeInt64, Description: "How many contexts are mounted."},
		{Name: controller.VariableDetail, Type: model.TypeString, Description: "Why it is in this state; of a loop its route."},
		{Name: links.VariableAsOf, Type: model.TypeTime, Description: "What is mounted was true then, as far as the link to the other node goes."},
		{Name: links.VariableLagChanges, Type: model.TypeDuration, Description: "For how long contexts and settings are missing that were told."},
		{Name: links.VariableLagSamples, Type: model.TypeDuration, Description: "For how long samples are missing that were told."},
		links.WantedVariable,
		{Name: links.VariableRefused, Type: model.TypeString, Description: "Nodes behind the other one that are not taken, and why."},
	},
}
