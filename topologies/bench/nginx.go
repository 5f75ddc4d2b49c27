package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// nginxConfig is the recipe for links in docs/reference/firewalls.md. It runs as one process, so that
// no worker outlives an interrupted benchmark.
const nginxConfig = `daemon off;
master_process off;
pid nginx.pid;
events {}
http {
    access_log off;
    client_body_temp_path temp;
    proxy_temp_path       temp;
    fastcgi_temp_path     temp;
    uwsgi_temp_path       temp;
    scgi_temp_path        temp;

    server {
        listen %s ssl http2;
        ssl_certificate     site.pem;
        ssl_certificate_key site.pem;
        ssl_protocols       TLSv1.2 TLSv1.3;

        location = /link {
            proxy_pass         http://%s;
            proxy_http_version 1.1;
            proxy_set_header   Upgrade $http_upgrade;
            proxy_set_header   Connection upgrade;
            proxy_set_header   X-Forwarded-For $remote_addr;
        }
    }
}
`

func findNginx() (string, error) {
	for _, name := range []string{"nginx", "/usr/sbin/nginx"} {
		if program, err := exec.LookPath(name); err == nil {
			return program, nil
		}
	}
	return "", errors.New("nginx is not installed; Debian has it in the package nginx-light")
}

// startNginx starts a reverse proxy that ends TLS at address, in front of a node's plain listener.
func startNginx(dir, address, upstream string) (*process, error) {
	program, err := findNginx()
	if err != nil {
		return nil, err
	}
	if err := makeCertificate(filepath.Join(dir, "site.pem")); err != nil {
		return nil, err
	}
	config := filepath.Join(dir, "nginx.conf")
	if err := os.WriteFile(config, fmt.Appendf(nil, nginxConfig, address, upstream), 0o600); err != nil {
		return nil, err
	}

	p, err := startProgram(os.Stderr, program, "-e", "stderr", "-p", dir, "-c", config)
	if err != nil {
		return nil, err
	}
	if err := awaitListening(address); err != nil {
		p.stop()
		return nil, err
	}
	return p, nil
}
