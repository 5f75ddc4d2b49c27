package server

import (
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"

	"github.com/go-ldap/ldap/v3"
)

// runUnpacked runs a script that finds the packages of bin/peers in /usr, where their programs look
// for their modules. Only the script sees that mount, and all its processes end with the test.
func (s *ldapServer) runUnpacked(dir, script string, unshareFlags ...string) {
	needs.Root(s.t)
	usr := s.unpacked("usr")
	script = `mount -t overlay overlay -o "lowerdir=/usr:$0" /usr; PATH=/usr/sbin:/usr/bin` + script
	cmd := exec.CommandContext(s.t.Context(), "unshare", append(unshareFlags, "--mount", "--pid", "--kill-child", "sh", "-ec", script, usr)...)
	cmd.Dir = dir
	cmd.Stdout = s.t.Output()
	cmd.Stderr = cmd.Stdout
	s.check(cmd.Start())
	s.t.Cleanup(func() { _ = cmd.Wait() })
	s.process = cmd.Process
}

// connectRoot waits for the server, which may take a minute to set itself up on a busy machine.
func (s *ldapServer) connectRoot(name, password string) {
	config := &tls.Config{RootCAs: x509.NewCertPool()}
	config.RootCAs.AppendCertsFromPEM([]byte(s.ca))
	var err error
	for began := time.Now(); time.Since(began) < 2*time.Minute; time.Sleep(200 * time.Millisecond) {
		s.root, err = ldap.DialURL(s.tlsURL, ldap.DialWithTLSConfig(config))
		if err == nil {
			break
		}
	}
	s.check(err)
	s.t.Cleanup(func() { _ = s.root.Close() })
	s.check(s.root.Bind(name, password))
}

const script389 = `
cp -r "${0%/usr}"/etc/dirsrv/config/* "${0%/usr}"/etc/dirsrv/schema .
openssl pkcs12 -export -in cert.pem -inkey key.pem -name Server-Cert -passout pass: -out key.p12
certutil -N -d . --empty-password
pk12util -i key.p12 -d . -W ''
mount -t tmpfs tmpfs /dev/shm
exec ns-slapd -D "$PWD" -i "$PWD/pid" -d 16384
`

// start389 runs 389 Directory Server with the configuration that its package has for a new instance.
func start389(t *testing.T) *ldapServer {
	address, dir := porttest.Reserve(t), t.TempDir()
	s := &ldapServer{t: t, tlsURL: "ldaps://" + address}
	s.writeCertificate(dir)
	template, err := os.ReadFile(s.unpacked("usr/share/dirsrv/data/template-dse.ldif"))
	s.check(err)

	host, port, _ := net.SplitHostPort(address)
	hash := sha256.Sum256([]byte(directoryPassword))
	config := strings.NewReplacer(
		"%ds_port%", "0\nnsslapd-security: on\nnsslapd-securelistenhost: "+host+"\nnsslapd-secureport: "+port,
		"%schema_dir%", dir+"/schema", "%fqdn%", "localhost", "%ds_user%", "root", "%ds_suffix%", "dc=test", "%db_lib%", "bdb",
		"%rootdn%", "cn=root", "%ds_passwd%", "{SHA256}"+base64.StdEncoding.EncodeToString(hash[:]),
		"%ldapi_enabled%", "off", "%ldapi_autobind%", "off", "%ldapi%", dir+"/ldapi",
	).Replace(string(template))
	config = regexp.MustCompile(`%\w+_dir%`).ReplaceAllLiteralString(config, dir)
	s.check(os.WriteFile(dir+"/dse.ldif", []byte(config), 0o600))
	s.runUnpacked(dir, script389)
	s.connectRoot("cn=root", directoryPassword)

	s.add("cn=data,cn=ldbm database,cn=plugins,cn=config", "nsBackendInstance", "nsslapd-suffix", "dc=test")
	s.add(`cn=dc\=test,cn=mapping tree,cn=config`, "nsMappingTree", "cn", "dc=test", "nsslapd-state", "backend", "nsslapd-backend", "data")
	s.add("dc=test", "domain", "aci", `(targetattr!="userPassword")(version 3.0; acl "reader"; allow (read,search) userdn="ldap:///cn=reader,dc=test";)`)
	s.addPerson("reader")
	for _, group := range []string{"ops", "staff"} {
		s.add(dnOf(group), "groupOfNames")
	}
	return s
}

// unpacked returns the path of a file in bin/peers, which the test needs.
func (s *ldapServer) unpacked(name string) string {
	path, err := filepath.Abs("../bin/peers/" + name)
	s.check(err)
	return needs.Program(s.t, path)
}

// Samba's ports are fixed, so it has a network of its own with only a loopback interface. It serves only LDAP.
const scriptSamba = `
ip link set lo up
mount -t tmpfs tmpfs /run
: >empty.conf
samba-tool domain provision --quiet -s empty.conf --targetdir="$PWD" --realm=CORP.TEST --domain=CORP --host-name=dc --host-ip=127.0.0.1 \
	--dns-backend=NONE --adminpass='Root pass 1' --option='vfs objects=dfs_samba4 acl_xattr xattr_tdb' --option="log file=$PWD/log"
samba-tool domain passwordsettings set --quiet -s etc/smb.conf --complexity=off
socat UNIX-LISTEN:ldaps,fork TCP:127.0.0.1:636 2>/dev/null &
exec samba --foreground --no-process-group --model=single -s etc/smb.conf -l "$PWD" --option='server services=ldap' \
	--option='interfaces=127.0.0.1' --option='bind interfaces only=yes' \
	--option="tls keyfile=$PWD/key.pem" --option="tls certfile=$PWD/cert.pem" --option='tls cafile='
`

const sambaSuffix = "dc=corp,dc=test"

// startSamba runs a domain controller of Active Directory for the domain CORP, or corp.test.
func startSamba(t *testing.T) *ldapServer {
	address, dir := porttest.Reserve(t), needs.SocketDir(t)
	s := &ldapServer{t: t, tlsURL: "ldaps://" + address}
	s.writeCertificate(dir)
	s.unpacked("usr/sbin/samba")
	s.runUnpacked(dir, scriptSamba, "--net")

	host, port, _ := net.SplitHostPort(address)
	relay := exec.CommandContext(t.Context(), needs.Program(t, "socat"), fmt.Sprintf("TCP-LISTEN:%s,bind=%s,reuseaddr,fork", port, host), "UNIX:"+dir+"/ldaps")
	s.check(relay.Start())
	t.Cleanup(func() { _ = relay.Wait() })
	s.connectRoot("Administrator@corp.test", "Root pass 1")

	s.addAccount("reader")
	for _, group := range []string{"ops", "staff"} {
		s.check(s.root.Add(&ldap.AddRequest{DN: inDomain(group), Attributes: []ldap.Attribute{{Type: "objectClass", Vals: []string{"group"}}}}))
	}
	return s
}

func inDomain(cn string) string { return "cn=" + cn + ",cn=Users," + sambaSuffix }

// addAccount adds an enabled user to Active Directory.
func (s *ldapServer) addAccount(name string) {
	s.t.Helper()
	password, err := binary.Append(nil, binary.LittleEndian, utf16.Encode([]rune(`"`+directoryPassword+`"`)))
	s.check(err)
	q := ldap.NewAddRequest(inDomain(name), nil)
	q.Attribute("objectClass", []string{"user"})
	q.Attribute("sAMAccountName", []string{name})
	q.Attribute("userAccountControl", []string{"512"})
	q.Attribute("unicodePwd", []string{string(password)})
	s.check(s.root.Add(q))
}
