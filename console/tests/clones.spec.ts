// A probe's directory is copied, and an administrator decides which machine keeps the link.
import { expect } from '@playwright/test';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { button, go, submit } from './fixtures';
import { banyan, Network, program } from './network';
import { test } from './story';

const TOPOLOGY = `
network: clones
nodes: {hq: {}, north: {}, kiel: {}}
links:
  - {provider: north, consumer: hq, dials: provider, mount: /north}
  - {provider: kiel, consumer: north, dials: provider, mount: /kiel}
`;

test('an administrator chooses between a probe and its copy', async ({ browser }, { outputDir }) => {
  const network = await Network.up(TOPOLOGY);
  const dir = join(network.home, 'copy');
  await network.topology('stop', 'kiel');
  cpSync(join(network.dir, 'nodes/kiel'), dir, { recursive: true });
  writeFileSync(join(dir, 'node.yaml'), 'name: kiel\ndata: .\nlisteners: {api: "127.0.0.1:0", links: "127.0.0.1:0"}\n');
  await network.topology('start', 'kiel');
  await expect.poll(() => network.at('north', 'get', '/links/kiel:state')).toMatch(/^up/);
  const copy = spawn(program, ['serve', '--dir', dir], { stdio: 'ignore' });
  try {
    await expect.poll(() => network.at('hq', 'alerts')).toContain('several machines have the ID of kiel');
    await expect.poll(() => network.at('hq', 'links', 'clones', '/north/links/kiel')).toMatch(/2 +refused/);

    const page = await network.signIn(browser, 'north');
    await go(page, 'network');
    await page.getByRole('link', { name: 'Details of the link to kiel' }).click();
    await expect(button(page, 'Keep machine 2')).toBeInViewport({ ratio: 1 });
    await expect(page.getByRole('columnheader', { name: 'epoch' })).toBeVisible();
    expect(await network.at('north', 'get', '/links/kiel:detail')).toContain('cloned');
    await expect(network.at('hq', 'links', 'choose', '/north/links/kiel', '1')).rejects.toThrow('sign in at the node');
    await page.screenshot({ path: join(outputDir, 'machines.png') });
    await button(page, 'Keep machine 2').click();
    await submit(page, 'Keep this machine');
    await expect.poll(() => network.at('hq', 'alerts')).not.toContain('several machines');
    await network.at('north', 'links', 'choose', 'kiel', '1');
    expect(await network.at('north', 'links', 'clones', 'kiel')).toMatch(/2 +rejected/);

    copy.kill();
    await once(copy, 'exit');
    const made = JSON.parse(await banyan('identity', 'reset', '--dir', dir, '--name', 'bremen', '--json'));
    expect(await network.at('kiel', 'identity')).not.toContain(made.id);
  } finally {
    copy.kill();
    await network.down();
  }
});
