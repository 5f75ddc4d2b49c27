package api

import (
	"crypto/tls"

	"banyan/model"
	"banyan/pki"
	"banyan/server/internal/controller"
)

// OwnCertificate is the API's certificate, for others that listen.
func (a *API) OwnCertificate(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	of := a.Certifier.Load()
	if of == nil {
		return nil, model.Errorf(model.KindUnavailable, "the node has no certificate yet")
	}
	return (*of).GetCertificate(hello)
}

// OwnLeaf is the API's certificate where the node's root signs it.
func (a *API) OwnLeaf() *pki.Leaf {
	if of := a.Certifier.Load(); of != nil {
		leaf, _ := (*of).(*pki.Leaf)
		return leaf
	}
	return nil
}

// apiCertificate is the administrator's own where there is one, else one that the node's root signs.
func (a *API) apiCertificate() (pki.Certifier, error) {
	files := a.node.Options.API
	if files.Certificate != "" {
		return pki.LoadFiles(files.Certificate, files.Key, a.node.Now, a.node.Log.Named("pki"))
	}
	return a.node.Authority.APILeaf(controller.APIHosts(a.node.Tree), pki.LeafConfig{Clock: a.node.Now, Logger: a.node.Log.Named("pki")})
}
