// Runs the command that the console prints for a new probe, without root and systemd.
import { expect, type Page } from '@playwright/test';
import { execFileSync } from 'node:child_process';
import { banyan, type Network } from './network';

/**
 * A real shell reads the command, with a function in place of sudo. The program must know its flags.
 * Then a running node joins on the same terms. Returns the arguments of `banyan`.
 */
export async function runProbeCommand(page: Page, net: Network, node: string): Promise<string[]> {
  const command = await page.getByTestId('probe command').innerText();
  const script = `sudo() { read -r token; printf '%s\\0' "$token" "$@"; }; ${command}`;
  const printed = execFileSync('sh', ['-c', script], { encoding: 'utf8', cwd: net.home });
  const [token = '', name, ...args] = printed.split('\0').slice(0, -1);
  expect(name).toBe('banyan');
  expect(args.join()).not.toContain(token);
  await banyan(...args, '--help');

  const right = args.includes('--right') ? ['--right', args[args.indexOf('--right') + 1] ?? ''] : [];
  await net.at(node, 'join', token, ...right, ...args.filter((word) => word === '--secrets'));
  return args;
}
