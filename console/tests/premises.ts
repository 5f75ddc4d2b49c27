// What a new user has to monitor, and their mail server. Each part can be broken.
import { expect } from '@playwright/test';
import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer as http } from 'node:http';
import { createServer as https } from 'node:https';
import type { AddressInfo, Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { program } from './network';

const SMTPD = resolve(import.meta.dirname, '../../server/internal/alerting/notify/testdata/smtpd.py');
const ROOT_DISK = '{device="/dev/sda1",fstype="ext4",mountpoint="/"}';

async function listen(server: Server) {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

export class Premises {
  readonly home = mkdtempSync(join(tmpdir(), 'banyan-premises-'));
  /** The certificates that a node must trust. */
  readonly trusted = join(this.home, 'trusted.pem');
  readonly addresses = { website: '', host: '', switch: '', mail: '' };
  /** Each as a line of JSON. */
  readonly mails: string[] = [];
  status = 200;
  freeBytes = 70e9;

  readonly #faults = join(this.home, 'faults.txt');
  readonly #processes: ChildProcess[] = [];
  readonly #expiring = this.#certificate(2);
  readonly #website = https(this.#certificate(300), (_, response) => response.writeHead(this.status).end('<p>Shop'));
  readonly #exporter = http((_, response) =>
    response.end(`node_exporter_build_info{version="1.8.0"} 1
node_uname_info{nodename="web1"} 1
node_memory_MemTotal_bytes 8e9
node_memory_MemAvailable_bytes 6e9
node_filesystem_size_bytes${ROOT_DISK} 100e9
node_filesystem_avail_bytes${ROOT_DISK} ${this.freeBytes}
node_filesystem_free_bytes${ROOT_DISK} ${this.freeBytes}
node_filesystem_device_error${ROOT_DISK} 0
node_filesystem_readonly${ROOT_DISK} 0
`),
  );

  #certificate(days: number) {
    const options = `-days ${days} -subj /CN=shop-${days} -addext subjectAltName=IP:127.0.0.1 -keyout key.pem`;
    const args = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes ${options}`.split(' ');
    const cert = execFileSync('openssl', args, { cwd: this.home, stdio: 'pipe' });
    writeFileSync(this.trusted, cert, { flag: 'a' });
    return { cert, key: readFileSync(join(this.home, 'key.pem')) };
  }

  async up() {
    this.addresses.website = `https://${await listen(this.#website)}/`;
    this.addresses.host = await listen(this.#exporter);

    const site = join(this.home, 'site.yaml');
    const office = ['topology', 'site', site, '--switches', '3', '--port', '0', '--faults', this.#faults];
    const smtpd = spawn('/usr/bin/python3', [SMTPD, 'none', '', '']);
    this.#processes.push(smtpd, spawn(program, office, { stdio: 'ignore' }));
    createInterface(smtpd.stdout).on('line', (line) => this.mails.push(line));
    await expect.poll(() => existsSync(site) && this.mails.length).toBe(1);
    this.addresses.mail = `127.0.0.1:${this.mails.shift()}`;
    this.addresses.switch = /access-001:.*?(127\.[\d.]+:\d+)/.exec(readFileSync(site, 'utf8'))?.[1] ?? '';
  }

  ageCertificate() {
    this.#website.setSecureContext(this.#expiring);
  }

  stopFan() {
    writeFileSync(this.#faults, 'access-001 fan\n');
  }

  down() {
    for (const process of this.#processes) process.kill();
    for (const server of [this.#website, this.#exporter]) server.close();
    rmSync(this.home, { recursive: true, force: true });
  }
}
