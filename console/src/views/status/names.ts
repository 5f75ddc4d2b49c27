// The public name that the form suggests for a device.
import type { Child } from '../../api/types';
import { title } from '../../format/paths';

/** An IPv4 address, also with hyphens, an IPv6 address, a domain name, a port, or a path. */
const ADDRESS = /\d+([.-]\d+){3}|:[\da-f]*:|[a-z\d]\.[a-z]{2}|\w:\d|[/\\]/i;

const words = (text: string) => ` ${text.toLowerCase().replace(/[^\p{L}\d]+/gu, ' ')} `;

/** It is empty if the label tells an address, and numbered if it is taken, since equal names are one service. */
export function suggestedName(device: Child, taken: string[]): string {
  const label = title(device).trim();
  const host = device.device?.address?.replace(/:\d+$/, '');
  const holdsHost = host && words(label).includes(words(host));
  if (holdsHost || ADDRESS.test(label)) return '';

  let name = label;
  for (let n = 2; taken.some((other) => other.trim() === name); n++) name = `${label} (${n})`;
  return name;
}
