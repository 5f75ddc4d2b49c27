// Real nodes for browser tests: `banyan topology` starts them as processes in a temporary directory.
import { type Browser, type BrowserContext, type BrowserContextOptions, type Page } from '@playwright/test';
import { execFile } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { CRASH } from './flaky-reporter';

export const program = process.env.BANYAN ?? resolve(import.meta.dirname, '../../bin/banyan');

/** Runs the command line and returns what it printed. */
export async function banyan(...args: string[]): Promise<string> {
  return (await promisify(execFile)(program, args, { maxBuffer: 1 << 26 })).stdout;
}

export class Network {
  readonly home = mkdtempSync(join(tmpdir(), 'banyan-console-'));
  readonly dir = join(this.home, 'net');
  private readonly contexts: BrowserContext[] = [];

  /** Starts the network of a topology file's text. */
  static async up(topology: string): Promise<Network> {
    const network = new Network();
    const file = join(network.home, 'topology.yaml');
    writeFileSync(file, topology);
    await banyan('topology', 'up', file, '--dir', network.dir, '--detach').catch(async (error) => {
      await network.down().catch(() => {});
      throw error;
    });
    return network;
  }

  /** Stops and deletes the network. It throws if a node has crashed, which no second run may excuse. */
  async down(): Promise<void> {
    try {
      for (const context of this.contexts.splice(0)) await context.close(); // or their pages run on beside later stories
      await this.topology('down', '--keep');
      for (const file of readdirSync(this.home, { recursive: true, encoding: 'utf8' })) {
        const log = file.endsWith('node.log') ? readFileSync(join(this.home, file), 'utf8') : '';
        if (CRASH.test(log)) throw new Error(`${file}: ${log.slice(log.search(CRASH))}`);
      }
    } finally {
      rmSync(this.home, { recursive: true, force: true });
    }
  }

  /** Runs `banyan topology stop`, `start` and the like. */
  topology(...args: string[]): Promise<string> {
    return banyan('topology', ...args, '--dir', this.dir);
  }

  /** Runs a command at a node, as its administrator unless --user is among the arguments. */
  at(node: string, ...args: string[]): Promise<string> {
    return banyan('--net', this.dir, '--node', node, ...args);
  }

  node(name: string): { api: string; pid: number } {
    return JSON.parse(readFileSync(join(this.dir, 'network.json'), 'utf8')).nodes[name];
  }

  url(node: string): string {
    return `https://${this.node(node).api}/`;
  }

  password(node: string, user = 'admin'): string {
    return readFileSync(join(this.dir, 'secrets', user === 'admin' ? node : `${node}.${user}`), 'utf8').trim();
  }

  /** Opens a node's console in a browser profile of its own, and signs in. */
  async signIn(browser: Browser, node: string, user = 'admin', options: BrowserContextOptions = {}): Promise<Page> {
    const context = await browser.newContext({
      ignoreHTTPSErrors: true,
      locale: 'en-GB',
      viewport: { width: 1440, height: 900 },
      ...options,
    });
    this.contexts.push(context);
    const page = await context.newPage();
    await page.goto(options.baseURL ?? this.url(node));
    await page.getByLabel('User name').fill(user);
    await page.getByLabel('Password').fill(this.password(node, user));
    await page.getByRole('button', { name: 'Sign in' }).click();
    await page.getByRole('navigation', { name: 'Views', exact: true }).waitFor();
    return page;
  }
}

/** How to start the installed Chromium: the one in CHROMIUM, or the first on the PATH. */
export function launchOptions() {
  const folders = (process.env.PATH ?? '').split(delimiter);
  const found = ['chromium', 'chromium-browser', 'google-chrome']
    .flatMap((name) => folders.map((folder) => join(folder, name)))
    .find(existsSync);
  const executablePath = process.env.CHROMIUM ?? found;
  if (!executablePath) throw new Error('Chromium is not installed: run `tools/peers long`, or set CHROMIUM');
  // With ignoreHTTPSErrors alone, every new connection first fails and its requests are restarted.
  const args = ['--disable-gpu', '--disable-quic', '--font-render-hinting=none', '--ignore-certificate-errors'];
  return { executablePath, args };
}
