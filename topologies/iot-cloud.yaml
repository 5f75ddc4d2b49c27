# A service provider's cloud. Customers are tenants. They sign in at the front node, which holds
# their users, rights and quotas; their devices, alerts and channels run on workers. To add
# capacity, mark another node as a worker and mount it at /workers/NAME.
network: iot-cloud
nodes:
  front:
    contexts:
      /tenants/acme: {kind: tenant, label: Acme Water, worker: w1, max_devices: 3, allow: 127.0.0.2}
      /tenants/globex: {kind: tenant, label: Globex Foods, worker: w1, allow: "public:443"}
      /tenants/initech: {kind: tenant, label: Initech Offices, worker: w2}
  w1: {contexts: {/system: {tenant_worker: true}}}
  w2: {contexts: {/system: {tenant_worker: true}}}
links:
  - {provider: w1, consumer: front, dials: provider, export: &all {paths: ["/**"], right: configure, secrets: true}, mount: /workers/w1}
  - {provider: w2, consumer: front, dials: provider, export: *all, mount: /workers/w2}
