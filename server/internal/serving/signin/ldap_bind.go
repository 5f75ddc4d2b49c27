package signin

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"

	"github.com/go-ldap/ldap/v3"
)

// Why a directory refuses a bind, other than for a wrong password.
const (
	causeMustChange = "the password must be changed in the directory"
	causeLocked     = "the account is locked or disabled in the directory"
	causeExpired    = "the account has expired in the directory"
	causeNotYet     = "the account is not yet valid in the directory"
	causeRefused    = "the directory refuses the bind"
	causeSlow       = "the directory did not answer the bind within bind_timeout"
	causeHurried    = "the directory did not answer the bind before the next one's turn; set bind_timeout to wait longer"
	causeBroken     = "the connection to the directory failed during the bind"
	causeAbandoned  = "the client hung up, or the node stopped, before the sign-in was complete"
)

// Active Directory answers "invalid credentials" whatever the cause, and has a code for that in its message.
var (
	windowsCode   = regexp.MustCompile(`AcceptSecurityContext error, data (\w+)`)
	windowsCauses = map[string]string{"532": causeMustChange, "773": causeMustChange, "533": causeLocked, "775": causeLocked, "701": causeExpired}
)

// policyCauses has the errors of the password policy control, which OpenLDAP sends only on request.
var policyCauses = map[int8]string{
	ldap.BeheraPasswordExpired: causeMustChange, ldap.BeheraChangeAfterReset: causeMustChange, ldap.BeheraAccountLocked: causeLocked,
}

// errReaderRefused means that a server has answered the bind of bind_dn with "invalid credentials".
var errReaderRefused = errors.New("the directory refuses bind_dn and bind_password")

// bind tries a password. With an error it returns the cause, which is empty for a wrong password.
// A cause without an error means that the password is right, but must be changed before it is used.
func (d *directory) bind(dn, password string) (cause string, err error) {
	result, err := d.conn.SimpleBind(&ldap.SimpleBindRequest{
		Username: dn, Password: password, Controls: []ldap.Control{ldap.NewControlBeheraPasswordPolicy()},
	})
	if result == nil {
		return causeBroken, err
	}

	policy, sent := ldap.FindControl(result.Controls, ldap.ControlTypeBeheraPasswordPolicy).(*ldap.ControlBeheraPasswordPolicy)
	if sent && policyCauses[policy.Error] != "" {
		return policyCauses[policy.Error], err
	}
	if ldap.FindControl(result.Controls, ldap.ControlTypeVChuPasswordMustChange) != nil {
		return causeMustChange, err
	}
	if err == nil {
		return "", nil
	}

	const wrongPassword = "52e" // Active Directory's code for invalid credentials
	if code := windowsCode.FindStringSubmatch(err.Error()); code != nil && code[1] != wrongPassword {
		return cmp.Or(windowsCauses[code[1]], causeRefused), err
	}
	if !ldap.IsErrorWithCode(err, ldap.LDAPResultInvalidCredentials) {
		return causeRefused, err
	}
	return "", err
}

// bindReader binds as the account that reads users and groups.
func (d *directory) bindReader() error {
	account := d.setting(settingBindDN)
	if account == "" {
		return d.conn.UnauthenticatedBind("")
	}
	if d.bindPassword == "" {
		return errors.New("bind_dn has no bind_password")
	}

	cause, err := d.bind(account, d.bindPassword)
	switch {
	case err == nil:
		return nil
	case ldap.IsErrorWithCode(err, ldap.LDAPResultInvalidCredentials):
		return fmt.Errorf("%w: %s: %w", errReaderRefused, cmp.Or(cause, "check both"), err)
	}
	return fmt.Errorf("binding with bind_dn and bind_password: %w", err)
}
