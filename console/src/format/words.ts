const ACRONYMS =
  /\b(amqp|api|bbmd|bgp|ca|cov|cpu|dn|dns|http|id|ip|json|ldap|mac|mqtt|nats|oidc?|ospf|psk|qos|raid|rtt|smtp|snmp|tcp|tls|totp|udp|ups|url|wss?|xmpp)\b/g;

export const capital = (text: string) => text.charAt(0).toUpperCase() + text.slice(1);

/** An identifier as a caption: "cpu_percent" becomes "CPU percent". */
export const caption = (name: string) => capital(name.replace(/[_-]/g, ' ').replace(ACRONYMS, (a) => a.toUpperCase()));

export const plural = (count: number, one: string, many = `${one}s`) =>
  `${count.toLocaleString('en')} ${count === 1 ? one : many}`;

/** The first sentence of a description. */
export const lead = (text = '') => /^.*?\.(?=\s|$)/.exec(text)?.[0] ?? text;
