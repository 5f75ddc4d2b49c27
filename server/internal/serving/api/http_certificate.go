package api

import (
	"context"
	"crypto/tls"
	"net"
	"net/netip"
	"slices"

	"banyan/model"
	"banyan/pki"
	"banyan/server/internal/core/cluster"
	"banyan/server/internal/core/controller"
)

// OwnCertificate returns the API's certificate, for other listeners.
func (a *API) OwnCertificate(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	certifier := a.Certifier.Load()
	if certifier == nil {
		return nil, model.Errorf(model.KindUnavailable, "the node has no certificate yet")
	}
	return (*certifier).GetCertificate(hello)
}

// OwnLeaf returns the API's certificate if the node's root CA issued it, and otherwise nil.
func (a *API) OwnLeaf() *pki.Leaf {
	if certifier := a.Certifier.Load(); certifier != nil {
		leaf, _ := (*certifier).(*pki.Leaf)
		return leaf
	}
	return nil
}

// apiCertificate loads the administrator's certificate, or has the node's root CA issue one.
func (a *API) apiCertificate(ctx context.Context) (pki.Certifier, error) {
	files := a.node.Options.API
	if files.Certificate != "" {
		return pki.LoadFiles(files.Certificate, files.Key, a.node.Now, a.node.Log.Named("pki"))
	}
	hosts, err := a.hosts(ctx)
	if err != nil {
		return nil, err
	}
	return a.node.Authority.APILeaf(hosts, pki.LeafConfig{Clock: a.node.Now, Logger: a.node.Log.Named("pki")})
}

const maxCertificateHosts = 64 // the limit of package pki

// hosts are the names in the API's certificate: those that are set, those of a cluster's members, and
// those of a node that may have moved.
func (a *API) hosts(ctx context.Context) ([]string, error) {
	hosts := controller.APIHosts(a.node.Tree)
	members, err := cluster.Hosts(context.WithoutCancel(ctx), a.node.Store)
	for _, host := range append(a.movedHosts(), members...) {
		if !slices.Contains(hosts, host) && len(hosts) < maxCertificateHosts {
			hosts = append(hosts, host)
		}
	}
	return hosts, err
}

// movedHosts names the address that the API listens on, if the node was ever restored or recovered.
// Its api_hosts may be those of another machine, and cannot be changed without logging in.
func (a *API) movedHosts() []string {
	host, _, err := net.SplitHostPort(a.node.Options.Listeners.API)
	if err != nil || len(a.node.Store.Restores()) == 0 {
		return nil
	}
	if ip, err := netip.ParseAddr(host); host == "" || err == nil && ip.IsUnspecified() {
		return []string{"localhost", "127.0.0.1", "::1"}
	}
	if pki.CheckHost(host) != nil {
		return nil
	}
	return []string{host}
}

// CoverMembers renews the API's certificate if it lacks the name of a member.
func (a *API) CoverMembers(ctx context.Context) error {
	hosts, err := a.hosts(ctx)
	if leaf := a.OwnLeaf(); leaf != nil && err == nil {
		return leaf.Cover(hosts)
	}
	return err
}
