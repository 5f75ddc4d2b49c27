// An OpenID Connect provider on a free loopback port, whose issuer URL it prints. Its argument is the
// redirect URI of its only client. Groups are in UserInfo only, as the specification suggests.
// A POST to /people replaces its accounts.
import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import Provider from 'oidc-provider';

let PEOPLE = {
  dana: { preferred_username: 'dana', name: 'Dana', groups: ['staff', 'noc'] },
  guest: { preferred_username: 'guest', groups: ['visitors'] },
};

const server = createServer().listen(0, '127.0.0.1');
await once(server, 'listening');
// "localhost" is another site than the console's 127.0.0.1, so cookies behave as they do in practice.
const issuer = `http://localhost:${server.address().port}`;

const provider = new Provider(issuer, {
  clients: [
    {
      client_id: 'banyan',
      client_secret: 'a secret: 100%+',
      redirect_uris: [process.argv[2]],
      grant_types: ['authorization_code', 'refresh_token'],
    },
  ],
  claims: { openid: ['sub'], profile: ['preferred_username', 'name', 'groups'], email: ['email'] },
  cookies: { keys: [randomUUID()] },
  features: { devInteractions: { enabled: false } }, // their pages load fonts from the internet
  findAccount: (_, id) => PEOPLE[id] && { accountId: id, claims: () => ({ sub: id, ...PEOPLE[id] }) },
  jwks: { keys: [generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey.export({ format: 'jwk' })] },
  pkce: { required: () => true },
  rotateRefreshToken: true,
  ttl: { IdToken: 24 * 3600 }, // tests put the node's clock forward
  renderError: (context, problem) => (context.body = problem),
});

async function interact(request, response) {
  const { params, session } = await provider.interactionDetails(request, response);
  const accountId = new URL(request.url, issuer).searchParams.get('as') ?? session?.accountId;
  if (!accountId) {
    const links = Object.keys(PEOPLE).map((name) => `<a href="?as=${name}">${name}</a>`);
    return response.setHeader('Content-Type', 'text/html').end(links.join(' '));
  }
  const grant = new provider.Grant({ accountId, clientId: params.client_id });
  grant.addOIDCScope(params.scope);
  const consent = { grantId: await grant.save() };
  await provider.interactionFinished(request, response, { login: { accountId }, consent });
}

const protocol = provider.callback();
server.on('request', async (request, response) => {
  if (request.url !== '/people')
    return (request.url.startsWith('/interaction/') ? interact : protocol)(request, response);
  PEOPLE = await json(request);
  response.end();
});
console.log(`issuer ${issuer}`);
