package access

import (
	"strings"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

func newPasswd(c *cli.Invocation) *cobra.Command {
	return &cobra.Command{
		Use:   "passwd",
		Short: "Change your own password",
		Long: `Change the password of the user you are logged in as. It needs no rights. Your other sessions
end; API tokens stay valid. Without a terminal, standard input has the current password on the
first line and the new one on the second.`,
		Example: "  banyan passwd",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			request, err := askPasswords(c, cmd)
			if err != nil {
				return err
			}
			c.Began = time.Now() // typing does not count towards --timeout
			ctx, client, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			who, err := cli.Ask(ctx, client, "change password", model.Address{}, client.Session.Who, &apiv1.WhoRequest{})
			if err != nil {
				return err
			}
			done, err := cli.Ask(ctx, client, "change password", model.Address{}, client.Account.ChangePassword, request)
			if err != nil {
				return err
			}
			if stored, is := client.Target.Logins.(*cli.NetworkLogins); is {
				if err := stored.Replace(who.GetName(), request.GetPassword()); err != nil {
					c.Note("The network in %s still stores the old password: %v", cli.Clean(c.Net), err)
				}
			}
			if c.JSON {
				return c.PrintJSON(struct {
					Ended int64 `json:"ended"`
				}{done.GetEnded()})
			}
			return c.Printf("changed the password of %s; other sessions ended: %d\n", cli.Clean(who.GetName()), done.GetEnded())
		},
	}
}

// askPasswords reads the current and the new password. It trims spaces as "banyan login" does, so that
// the new password can be typed there.
func askPasswords(c *cli.Invocation, cmd *cobra.Command) (*apiv1.ChangePasswordRequest, error) {
	var answers []string
	if terminal := c.Typist(); terminal == nil {
		text, err := c.ReadInput()
		if err != nil {
			return nil, err
		}
		if answers = strings.Split(text, "\n"); len(answers) != 2 {
			return nil, cli.Usagef(cmd, "standard input must have two lines: the current password and the new one")
		}
	} else {
		for _, question := range []string{"Current password: ", "New password: ", "Repeat the new password: "} {
			answer, err := c.AskUnseen(terminal, question)
			if err != nil {
				return nil, err
			}
			answers = append(answers, answer)
		}
		if answers[1] != answers[2] {
			return nil, model.Errorf(model.KindInvalid, "the new passwords differ; nothing was changed")
		}
	}
	return &apiv1.ChangePasswordRequest{Current: strings.TrimSpace(answers[0]), Password: strings.TrimSpace(answers[1])}, nil
}
