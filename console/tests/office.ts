// A node behind nginx, configured as the manual says, and an OpenID Connect provider: three processes.
import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { tmpdir, userInfo } from 'node:os';
import { join, resolve } from 'node:path';
import { expect } from '@playwright/test';
import { banyan, program } from './network';

async function freePorts(): Promise<[number, number]> {
  const servers = [createServer().listen(0, '127.0.0.1'), createServer().listen(0, '127.0.0.1')];
  await Promise.all(servers.map((server) => once(server, 'listening')));
  const ports = servers.map((server) => (server.address() as AddressInfo).port);
  await Promise.all(servers.map((server) => once(server.close(), 'close')));
  return ports as [number, number];
}

export class Running {
  output = '';
  readonly ended: Promise<unknown>;

  constructor(readonly process: ChildProcess) {
    for (const stream of [process.stdout, process.stderr]) stream?.on('data', (data) => (this.output += data));
    this.ended = once(process, 'close');
  }

  type(line: string): void {
    this.process.stdin?.write(`${line}\n`);
  }

  /** Waits for output that matches, and returns the first group. */
  async prints(pattern: RegExp): Promise<string> {
    await expect.poll(() => this.output).toMatch(pattern);
    return pattern.exec(this.output)?.[1] ?? '';
  }
}

export class Office {
  readonly home = mkdtempSync(join(tmpdir(), 'banyan-office-'));
  readonly certificate = join(this.home, 'fullchain.pem');
  readonly started: Running[] = [];
  url = '';
  issuer = '';
  password = '';

  start(command: string, ...args: string[]): Running {
    const env = { ...process.env, BANYAN_CONFIG: join(this.home, 'config'), PATH: `${process.env.PATH}:/usr/sbin` };
    const running = new Running(spawn(command, args, { env }));
    this.started.push(running);
    return running;
  }

  /** Runs the command line to its end, and returns all that it printed. */
  async cli(args: string[], input = ''): Promise<string> {
    const running = this.start(program, ...args);
    running.process.stdin?.on('error', () => {}).end(input); // it may not read it
    await running.ended;
    return running.output;
  }

  login(profile: string): string[] {
    return ['login', this.url, '--ca', this.certificate, '--profile', profile];
  }

  async up(): Promise<void> {
    const [front, back] = await freePorts();
    const [dir, key] = [join(this.home, 'node'), join(this.home, 'privkey.pem')];
    this.url = `https://127.0.0.1:${front}/`;
    this.password = JSON.parse(await banyan('init', '--dir', dir, '--name', 'hq', '--json')).password;
    writeFileSync(
      join(dir, 'node.yaml'),
      `name: hq\ndata: .\nlisteners: {api: "127.0.0.1:0", links: "127.0.0.1:0", http: "127.0.0.1:${back}"}\n` +
        'api: {trusted_proxies: [127.0.0.1]}\n',
    );
    this.start(program, 'serve', '--dir', dir);

    const request =
      'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=proxy -addext subjectAltName=IP:127.0.0.1';
    execFileSync('openssl', [...request.split(' '), '-keyout', key, '-out', this.certificate], { stdio: 'pipe' });
    const manual = readFileSync(resolve(import.meta.dirname, '../../docs/reference/sign-in.md'), 'utf8');
    const site = (/```nginx\n([^`]+)```/.exec(manual)?.[1] ?? '')
      .replace('listen 443', `listen 127.0.0.1:${front}`)
      .replaceAll('127.0.0.1:8080', `127.0.0.1:${back}`)
      .replaceAll('/etc/ssl/banyan', this.home);
    const temporary = 'client_body proxy fastcgi uwsgi scgi'
      .split(' ')
      .map((use) => `${use}_temp_path ${this.home}/${use};`);
    writeFileSync(
      join(this.home, 'nginx.conf'),
      `daemon off; master_process off; user ${userInfo().username}; pid ${this.home}/nginx.pid; events {}\n` +
        `http { access_log off; ${temporary.join(' ')}\n${site} }`,
    );
    this.start('nginx', '-e', 'stderr', '-c', join(this.home, 'nginx.conf'));

    const provider = this.start(process.execPath, resolve(import.meta.dirname, 'provider/provider.js'), this.url);
    this.issuer = await provider.prints(/issuer (\S+)\n/);
    await expect
      .poll(() => this.cli([...this.login('default'), '--name', 'admin'], this.password))
      .toContain('logged in');
  }

  /** Starts OpenLDAP, in which erin is in the group noc, and returns its address. */
  async startDirectory(password: string): Promise<string> {
    const config = join(this.home, 'slapd.conf');
    const lines = [
      'include /etc/ldap/schema/core.schema',
      'modulepath /usr/lib/ldap',
      'moduleload back_mdb',
      `TLSCertificateFile ${this.certificate}`,
      `TLSCertificateKeyFile ${join(this.home, 'privkey.pem')}`,
      'database mdb',
      `directory ${this.home}`,
      'suffix o=office',
    ];
    writeFileSync(config, `${lines.join('\n')}\n`);
    const entries = [
      'dn: o=office\nobjectClass: organization',
      `dn: cn=erin,o=office\nobjectClass: person\nobjectClass: uidObject\nsn: erin\nuid: erin\nuserPassword: ${password}`,
      'dn: cn=noc,o=office\nobjectClass: groupOfNames\nmember: cn=erin,o=office',
    ];
    execFileSync('/usr/sbin/slapadd', ['-f', config], { input: `${entries.join('\n\n')}\n` });

    const url = `ldaps://127.0.0.1:${(await freePorts())[0]}`;
    await this.start('slapd', '-d', 'none', '-f', config, '-h', url).prints(/slapd starting/);
    return url;
  }

  async down(): Promise<void> {
    for (const { process } of this.started) process.kill();
    await Promise.allSettled(this.started.map(({ ended }) => ended));
    rmSync(this.home, { recursive: true, force: true });
  }
}
