package access

import (
	"bufio"
	"context"
	"errors"
	"io"
	"strings"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/proto/apiv1/apiv1connect"
	"banyan/server"

	"github.com/spf13/cobra"
)

// dialogue asks several questions: at a terminal with echo off, otherwise one line of standard input
// each.
type dialogue struct {
	cli   *cli.Invocation
	lines *bufio.Scanner
}

func newDialogue(c *cli.Invocation) *dialogue { return &dialogue{c, bufio.NewScanner(c.In)} }

func (d *dialogue) ask(what string) (string, error) {
	if terminal := d.cli.Typist(); terminal != nil {
		typed, err := d.cli.AskUnseen(terminal, what+": ")
		return strings.TrimSpace(typed), err
	}
	if d.lines.Scan() {
		return strings.TrimSpace(d.lines.Text()), nil
	}
	if err := d.lines.Err(); err != nil {
		return "", err
	}
	return "", model.Errorf(model.KindInvalid, "standard input ended before this line: %s", what)
}

// loginWithCode logs in with a password, and asks for a one-time code if the node needs one.
func loginWithCode(ctx context.Context, c *cli.Invocation, client *cli.Client, q *apiv1.LoginRequest) (*apiv1.LoginResponse, error) {
	bounded, stop := c.RestartTimeout(ctx, client)
	defer stop()
	session, err := client.Session.Login(client.Prove(bounded), q)
	if err == nil {
		return session, nil
	}
	err = client.Failure(bounded, "login", model.Address{}, err)
	var refusal *model.Error
	if !errors.As(err, &refusal) || refusal.Name != "code" || q.GetCode() != "" {
		return nil, err
	}
	refusal.Name = ""
	refusal.Remedy = "give the code from your authenticator app, or a recovery code, with --code"
	if c.Typist() == nil {
		return nil, refusal
	}
	if q.Code, err = newDialogue(c).ask(askCode); err != nil {
		return nil, err
	}
	if q.Code == "" {
		return nil, refusal
	}
	return loginWithCode(ctx, c, client, q)
}

const askCode = "One-time code or recovery code"

// askTotp calls a method of the TOTP service.
func askTotp[Q, S any](
	c *cli.Invocation, cmd *cobra.Command, method func(apiv1connect.TotpServiceClient, context.Context, *Q) (*S, error), q *Q,
) (*S, error) {
	c.Began = time.Now() // typing does not count towards --timeout
	ctx, client, stop, err := c.Connect(cmd.Context())
	if err != nil {
		return nil, err
	}
	defer stop()
	service := apiv1connect.NewTotpServiceClient(client.HTTP, client.Target.URL)
	return cli.Ask(ctx, client, "totp", model.Address{}, func(ctx context.Context, q *Q) (*S, error) { return method(service, ctx, q) }, q)
}

func newTotp(c *cli.Invocation) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "totp",
		Short: "Show and manage two-factor authentication",
		Long: `Show whether you need a one-time code from an authenticator app (TOTP) to log in, and how
many recovery codes you have left.`,
		Example: "  banyan totp\n  banyan totp on",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			state, err := askTotp(c, cmd, apiv1connect.TotpServiceClient.GetTotp, &apiv1.GetTotpRequest{})
			if err != nil {
				return err
			}
			return printTotp(c, state)
		},
	}
	cmd.AddCommand(newTotpOn(c), newTotpOff(c), newTotpReset(c))
	return cmd
}

func printTotp(c *cli.Invocation, state *apiv1.TotpState) error {
	switch {
	case c.JSON:
		return c.PrintJSON(struct {
			Enabled  bool   `json:"enabled"`
			Left     int32  `json:"recovery_codes_left"`
			Provider string `json:"provider,omitempty"`
		}{state.GetEnabled(), state.GetRecoveryCodesLeft(), state.GetProvider()})
	case state.GetProvider() != "":
		return c.Printf("you sign in through %s, which is responsible for a second factor\n", cli.Clean(state.GetProvider()))
	case state.GetEnabled():
		return c.Printf("TOTP is on; recovery codes left: %d\n", state.GetRecoveryCodesLeft())
	}
	return c.Printf("TOTP is off\n")
}

func newTotpOn(c *cli.Invocation) *cobra.Command {
	return &cobra.Command{
		Use:   "on",
		Short: "Set up an authenticator app",
		Long: `Ask for your password, show a QR code for an authenticator app, and ask for the app's first
code. Ten recovery codes are then printed once, on standard output, and your other sessions
end. Without a terminal, the password and the code are read as two lines.`,
		Example: "  banyan totp on > recovery-codes.txt",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			d := newDialogue(c)
			password, err := d.ask("Password")
			if err != nil {
				return err
			}
			begun, err := askTotp(c, cmd, apiv1connect.TotpServiceClient.BeginTotp, &apiv1.BeginTotpRequest{Password: password})
			if err != nil {
				return err
			}
			if c.Typist() != nil {
				drawQR(c.Errs, begun.GetQrRows())
			}
			c.Note("Key for your authenticator app: %s", cli.Clean(begun.GetSecret()))
			codes, err := confirmTotp(c, cmd, d)
			if err != nil {
				return err
			}
			if c.JSON {
				return c.PrintJSON(map[string][]string{"recovery_codes": codes})
			}
			c.Note("TOTP is on. Each of these recovery codes replaces the app once. They are not shown again:")
			for i := range codes {
				codes[i] = cli.Clean(codes[i])
			}
			return c.Printf("%s\n", strings.Join(codes, "\n"))
		},
	}
}

// confirmTotp asks for the app's first code, and returns the recovery codes. At a terminal, the user
// can correct a mistyped code without scanning a new key.
func confirmTotp(c *cli.Invocation, cmd *cobra.Command, d *dialogue) (recovery []string, err error) {
	for {
		code, err := d.ask("Code from the app")
		if err != nil {
			return nil, err
		}
		done, err := askTotp(c, cmd, apiv1connect.TotpServiceClient.ConfirmTotp, &apiv1.ConfirmTotpRequest{Code: code})
		wrongCode := err != nil && model.KindOf(err) == model.KindInvalid
		if !wrongCode || c.Typist() == nil || code == "" {
			return done.GetRecoveryCodes(), err
		}
		c.Note("%s", cli.Clean(err.Error()))
	}
}

// drawQR prints two rows of modules per line, in black on white whatever the terminal's colours.
func drawQR(to io.Writer, rows []string) {
	dark := func(y, x int) int {
		if y < len(rows) && x < len(rows[y]) && rows[y][x] == '1' {
			return 1
		}
		return 0
	}
	var out strings.Builder
	for y := 0; y < len(rows); y += 2 {
		out.WriteString("\x1b[30;107m")
		for x := range len(rows[y]) {
			out.WriteString([]string{" ", "▀", "▄", "█"}[dark(y, x)+2*dark(y+1, x)])
		}
		out.WriteString("\x1b[0m\n")
	}
	_, _ = io.WriteString(to, out.String())
}

func newTotpOff(c *cli.Invocation) *cobra.Command {
	return &cobra.Command{
		Use:   "off",
		Short: "Turn off your own two-factor authentication",
		Long: `Turn off TOTP, given your password and a one-time code or a recovery code. Without a
terminal, they are read as two lines.`,
		Example: "  banyan totp off",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			d, q := newDialogue(c), &apiv1.RemoveTotpRequest{}
			if q.Password, err = d.ask("Password"); err != nil {
				return err
			}
			if q.Code, err = d.ask(askCode); err != nil {
				return err
			}
			state, err := askTotp(c, cmd, apiv1connect.TotpServiceClient.RemoveTotp, q)
			if err != nil {
				return err
			}
			return printTotp(c, state)
		},
	}
}

func newTotpReset(c *cli.Invocation) *cobra.Command {
	var dir string
	cmd := &cobra.Command{
		Use:   "reset USER [--dir DIR]",
		Short: "Turn off another user's two-factor authentication",
		Long: `Turn off TOTP for a user who has lost the device and the recovery codes, and end their
sessions. It takes administer on /system, and at least the user's own rights.

If nobody can sign in, stop the node and give --dir, as for "banyan users password". The
password stays.`,
		Example: "  banyan totp reset alice\n  banyan totp reset admin --dir /var/lib/banyan",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := resetTotp(c, cmd, dir, args[0]); err != nil {
				return err
			}
			return printTotp(c, &apiv1.TotpState{})
		},
	}
	cmd.Flags().StringVar(&dir, "dir", "", "data directory of a stopped node or member; needs no login")
	return cmd
}

func resetTotp(c *cli.Invocation, cmd *cobra.Command, dir, user string) error {
	if cmd.Flags().Changed("dir") {
		_, err := resetUser(cmd.Context(), c, dir, server.Reset{User: user}, "")
		return err
	}

	ctx, client, stop, err := c.Connect(cmd.Context())
	if err != nil {
		return err
	}
	defer stop()
	_, err = client.System(ctx, "reset_totp", cli.Texts("user", user))
	return err
}
