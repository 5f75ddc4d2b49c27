// Signing in behind company infrastructure. Everything here goes through nginx.
import { type Browser, type Page } from '@playwright/test';
import { createHmac } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect } from 'node:http2';
import { join } from 'node:path';
import { button, expect, fill, submit } from './fixtures';
import { program } from './network';
import { Office } from './office';
import { test as base } from './story';

const test = base.extend<object, { office: Office }>({
  office: [
    // eslint-disable-next-line no-empty-pattern -- Playwright reads a fixture's needs from this pattern
    async ({}, use) => {
      const office = new Office();
      await office
        .up()
        .then(() => use(office))
        .finally(() => office.down());
    },
    { scope: 'worker', timeout: 180_000 },
  ],
});

test.afterEach(({ browser }) => Promise.all(browser.contexts().map((context) => context.close())));

async function open(browser: Browser, url: string): Promise<Page> {
  const page = await (await browser.newContext({ ignoreHTTPSErrors: true })).newPage();
  await page.goto(url);
  return page;
}

async function signIn(page: Page, name: string, password: string): Promise<void> {
  await page.getByLabel('User name').fill(name);
  await page.getByLabel('Password').fill(password);
  await button(page, 'Sign in').click();
}

/** RFC 6238, as an authenticator app computes it. */
function oneTimeCode(key: string, periodsAhead = 0): string {
  const bits = [...key].map((c) => 'ABCDEFGHIJKLMNOPQRSTUVWXYZ234567'.indexOf(c).toString(2).padStart(5, '0')).join('');
  const secret = Buffer.from((bits.match(/.{8}/g) ?? []).map((byte) => parseInt(byte, 2)));
  const counter = Buffer.alloc(8);
  counter.writeUInt32BE(Math.floor(Date.now() / 30_000) + periodsAhead, 4);
  const mac = createHmac('sha1', secret).update(counter).digest();
  return String((mac.readUInt32BE(mac.readUInt8(19) & 15) & 0x7fffffff) % 1e6).padStart(6, '0');
}

test('an administrator adds a provider, and its users sign in to the console and the command line', async ({
  browser,
  office,
}) => {
  await office.cli(['create', '/roles/operators', 'role']);
  const admin = await open(browser, `${office.url}#/sign-in`);
  await signIn(admin, 'admin', office.password);
  await button(admin, 'Add provider').click();
  await button(admin, /OpenID Connect/).click();
  await fill(admin, {
    Label: 'Corp',
    Issuer: office.issuer,
    'Client ID': 'banyan',
    'Client secret': 'a secret: 100%+',
  });
  await button(admin, 'Add row').click();
  await fill(admin, { 'Group, row 1': 'noc', 'Role, row 1': 'operators' });
  await submit(admin, 'Add provider');
  await expect(admin.getByRole('region', { name: 'Providers' })).toContainText(office.issuer);

  const guest = await open(browser, office.url);
  await button(guest, 'Continue with Corp').click();
  await guest.getByRole('link', { name: 'guest' }).click();
  await expect(guest.getByRole('alert')).toContainText('None of your groups has a role');

  const dana = await open(browser, `${office.url}#/account`);
  await button(dana, 'Continue with Corp').click();
  await dana.getByRole('link', { name: 'dana' }).click();
  await expect(dana.getByText('Through corp')).toBeVisible();
  expect(dana.url()).toBe(`${office.url}#/account`);
  expect(await office.cli(['get', '/users/dana:roles'])).toContain('operators');

  // Signing in again leaves an open form in its tab.
  await button(dana, /^Search or run/).click();
  await dana.getByRole('combobox').fill('half typed');
  await office.cli(['call', '/system:end_sessions', 'user=dana']);
  await button(dana, 'Continue with Corp').click(); // the provider remembers her
  await expect(dana.getByRole('combobox')).toHaveValue('half typed');

  const login = office.start(program, ...office.login('dana'), '--sso');
  await dana.goto(await login.prints(/(http:\S+)\n/));
  login.type(await dana.getByTestId('response').innerText());
  await login.prints(/logged in as dana/);
});

test('a user turns on TOTP, and needs a code from then on', async ({ browser, office }) => {
  const password =
    (await office.cli(['users', 'add', 'erik', '--right', 'view', '--pattern', '/**'])).match(/^\w{20}$/m)?.[0] ?? '';
  const page = await open(browser, `${office.url}#/account`);
  await signIn(page, 'erik', password);
  await button(page, 'Set up authenticator app').click();
  await fill(page, { Password: password });
  await submit(page, 'Next');
  const key = await page.getByTestId('key').innerText();
  await fill(page, { 'Code from the app': '12345' });
  await submit(page, 'Turn on');
  await expect(page.getByRole('dialog').getByRole('alert')).toContainText('code is wrong');
  await fill(page, { 'Code from the app': oneTimeCode(key) });
  await submit(page, 'Turn on');
  const recovery = await page.getByRole('list', { name: 'Recovery codes' }).getByRole('listitem').first().innerText();

  const again = await open(browser, office.url);
  await signIn(again, 'erik', password);
  await again.getByLabel('One-time code').fill(oneTimeCode(key, 1));
  await button(again, 'Verify').click();
  await expect(again.getByRole('navigation', { name: 'Views', exact: true })).toBeVisible();

  const login = [...office.login('erik'), '--name', 'erik'];
  expect(await office.cli(login, password)).toContain('with --code');
  expect(await office.cli([...login, '--code', recovery], password)).toContain('logged in as erik');
  expect(await office.cli(['--profile', 'erik', 'totp'])).toContain('recovery codes left: 9');
  expect(await office.cli(['totp', 'reset', 'erik'])).toContain('TOTP is off');

  await office.cli(login, password);
  const enrol = office.start(program, '--profile', 'erik', 'totp', 'on');
  enrol.type(password);
  enrol.type(oneTimeCode(await enrol.prints(/app: (\w+)\n/)));
  const fresh = await enrol.prints(/^(\w{4}-\w{4}-\w{4})$/m);
  expect(await office.cli(['--profile', 'erik', 'totp', 'off'], `${password}\n${fresh}\n`)).toContain('TOTP is off');
});

test('streams, backups, gRPC and the address of the client pass nginx', async ({ browser, office }) => {
  await office.cli(['create', '/devices/sim', 'simulator']);
  const page = await open(browser, `${office.url}#/tree?path=/devices/sim`);
  await signIn(page, 'admin', office.password);
  const watch = office.start(program, 'watch', '/devices/sim:setpoint');
  for (const value of ['41.5', '42.5']) {
    await expect.poll(() => office.cli(['set', '/devices/sim:setpoint', value])).toMatch(/^set /);
    await watch.prints(new RegExp(value));
    await expect(page.getByText(value).first()).toBeVisible();
  }
  const tail = office.start(program, 'events', 'tail');
  await expect(async () => {
    await office.cli(['events', 'append', '/devices/sim', 'through the proxy']);
    expect(tail.output).toContain('through the proxy');
  }).toPass({ timeout: 30_000 });
  const backup = join(office.home, 'hq.backup');
  await office.cli(['backup', '--out', backup]);
  expect(readFileSync(backup).length).toBeGreaterThan(1000);

  // A gRPC login as "x", from another address and with a header that claims a third.
  const options = { ca: readFileSync(office.certificate), localAddress: '127.0.0.7' };
  const session = connect(office.url, options);
  const call = session.request({
    ':method': 'POST',
    ':path': '/banyan.api.v1.SessionService/Login',
    'content-type': 'application/grpc',
    'x-forwarded-for': '192.0.2.1',
    te: 'trailers',
  });
  let status: unknown;
  for (const part of ['response', 'trailers']) call.on(part, (headers) => (status ??= headers['grpc-status']));
  await once(call.end(Buffer.from([0, 0, 0, 0, 3, 0x0a, 1, 0x78])).resume(), 'close');
  session.close();
  expect(status).toBe('16'); // unauthenticated
  expect(await office.cli(['audit', '--who', 'x', '--decisions'])).toContain('127.0.0.7');
});

test('add a directory, and sign in through it in the browser and the terminal', async ({ browser, office }) => {
  const password = 'in the directory';
  const url = await office.startDirectory(password);
  await office.cli(['create', '/roles/shift', 'role']);
  const admin = await open(browser, `${office.url}#/sign-in`);
  await signIn(admin, 'admin', office.password);
  await button(admin, 'Add provider').click();
  await button(admin, /Active Directory/).click();
  await admin.getByText(/more settings/).click();
  await fill(admin, { Label: 'Plant', URL: url, 'Base DN': 'o=office', CA: readFileSync(office.certificate, 'utf8') });
  await button(admin, 'Add row').click();
  await fill(admin, { 'Group, row 1': 'cn=noc,o=office', 'Role, row 1': 'shift' });
  await submit(admin, 'Add provider');
  await expect(admin.getByRole('region', { name: 'Providers' })).toContainText(url);
  expect(await office.cli(['call', '/system/sso/plant:test', 'user=erin'])).toMatch(/roles +shift/);

  const erin = await open(browser, `${office.url}#/account`);
  await signIn(erin, 'erin', 'a wrong password');
  await expect(erin.getByRole('alert')).toContainText('password is wrong');
  await signIn(erin, 'erin', password);
  await expect(erin.getByText('Through plant')).toBeVisible();
  expect(await office.cli([...office.login('erin'), '--name', 'Erin'], password)).toContain('logged in as erin');

  const listed = admin.getByRole('region', { name: 'Providers' }).getByRole('row', { name: /Plant/ });
  await expect(listed).not.toContainText('Failing');
  await office.cli(['set', '/system/sso/plant:base_dn', 'o=elsewhere']);
  await expect(listed).toContainText(/Failing.*users or groups cannot be searched/s);
  await office.cli(['set', '/system/sso/plant:base_dn', 'o=office']);
});

// Keep it last: it locks the command line's session out too.
test('a node that requires TOTP asks for it before anything else', async ({ browser, office }) => {
  await office.cli(['set', '/system:require_totp', 'true']);
  expect(await office.cli(['ls'])).toContain('banyan totp on');
  const page = await open(browser, office.url);
  await signIn(page, 'admin', office.password);
  await button(page, 'Set up authenticator app').click();
  await fill(page, { Password: office.password });
  await submit(page, 'Next');
  await fill(page, { 'Code from the app': oneTimeCode(await page.getByTestId('key').innerText()) });
  await submit(page, 'Turn on');
  await button(page, 'Done').click();
  await expect(page.getByRole('navigation', { name: 'Views', exact: true })).toBeVisible();
});
