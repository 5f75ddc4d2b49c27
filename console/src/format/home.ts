// A tenant's users see paths relative to the tenant's home. Links and requests keep the API's paths.

let tenantPath: () => string | undefined = () => undefined;

/** Registers where the path of the user's tenant comes from, such as /tenants/acme. */
export function showPathsFor(tenant: typeof tenantPath): void {
  tenantPath = tenant;
}

/** A path, or a text with paths, without the home of the user's tenant, as its worker or this node writes it. */
export function fromHome(text: string): string {
  const tenant = tenantPath(); // its name has only letters, digits and hyphens
  if (!tenant || !text.includes(tenant)) return text;
  return text.replace(new RegExp(`(?<![\\w./*-])(?:/workers/[^/\\s]+)?${tenant}(?:/|(?![\\w.-]))`, 'g'), '/');
}

/** Parses an answer of the API, with `fromHome` applied to the messages of alerts and events. */
export function parseAnswer(json: string) {
  if (!tenantPath()) return JSON.parse(json);
  return JSON.parse(json, function (this: object, key, value) {
    const isMessage = key === 'message' && typeof value === 'string' && ('id' in this || 'time' in this);
    return isMessage ? fromHome(value) : value;
  });
}
