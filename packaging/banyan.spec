# tools/package defines package_version and stage, the directory with the files to pack.
%global __os_install_post %{nil}
%global debug_package %{nil}
%global _build_id_links none
%global _binary_payload w6.gzdio

Name: banyan
Version: %{package_version}
Release: 1
Summary: Federated monitoring and control server
License: Apache-2.0
AutoReqProv: no
Requires(pre): /usr/sbin/useradd
Recommends: ca-certificates

%description
Banyan polls devices, collects logs, raises alerts, and joins remote sites
into one live tree with a web console. Run "banyan setup" after installing.

%install
cp -a '%{stage}/.' '%{buildroot}'

%pre
getent group banyan >/dev/null || groupadd --system banyan
getent passwd banyan >/dev/null ||
	useradd --system --gid banyan --home-dir /var/lib/banyan --shell /sbin/nologin --comment 'Banyan node' banyan

# The package does not own /var/lib/banyan, so neither an upgrade nor removal touches it.
%post
[ -e /var/lib/banyan ] || install -d -o banyan -g banyan -m 700 /var/lib/banyan
if [ -d /run/systemd/system ]; then
	systemctl daemon-reload || :
	systemctl try-restart banyan.service || echo "banyan did not start: see 'journalctl -u banyan'" >&2
fi
[ -e /var/lib/banyan/node.yaml ] || echo "To create and start a node, run: banyan setup"

%preun
if [ "$1" = 0 ] && [ -d /run/systemd/system ]; then
	systemctl disable --now banyan.service || :
fi

%postun
if [ -d /run/systemd/system ]; then
	systemctl daemon-reload || :
fi

%files
%defattr(-,root,root,-)
/usr/bin/banyan
/usr/lib/systemd/system/banyan.service
/usr/lib/sysusers.d/banyan.conf
/usr/share/bash-completion/completions/banyan
/usr/share/fish/vendor_completions.d/banyan.fish
/usr/share/zsh/site-functions/_banyan
%doc /usr/share/man/man1/banyan*.1.gz
%dir /usr/share/doc/banyan
%license /usr/share/doc/banyan/*LICENSE*
%doc /usr/share/doc/banyan/CHANGELOG.md
%doc /usr/share/doc/banyan/clients
%doc /usr/share/doc/banyan/devices
%doc /usr/share/doc/banyan/docs
%doc /usr/share/doc/banyan/internal
%doc /usr/share/doc/banyan/packaging
%doc /usr/share/doc/banyan/proto
