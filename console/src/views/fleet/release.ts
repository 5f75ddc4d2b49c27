import { ask } from '../../api/tree';
import { base64 } from '../../format/base64';

const CHUNK = 256 << 10;

interface Manifest {
  programs?: Record<string, { file: string; gzip: { size: number; sha256: string } }>;
}

/** Uploads the programs among the files of a release's folder, and returns what `upgrade_fleet` needs of it. */
export async function upload(files: File[], progress: (text: string) => void, signal: AbortSignal) {
  const named = (name: string) => {
    const found = files.find((file) => file.name === name);
    if (!found) throw new Error(`The folder has no ${name}. Choose that of a signed release.`);
    return found;
  };
  const manifest = await named('manifest.json').text();
  const signature = await named('manifest.json.minisig').text();

  for (const { file, gzip } of Object.values((JSON.parse(manifest) as Manifest).programs ?? {})) {
    const content = named(file);
    if (content.size !== gzip.size) throw new Error(`${file} does not have the size that the manifest gives.`);

    for (let offset = 0; offset < content.size;) {
      progress(`Uploading ${file}: ${Math.floor((100 * offset) / content.size)} %`);
      const chunk = await base64(content.slice(offset, offset + CHUNK));
      const texts = { sha256: gzip.sha256, size: String(gzip.size), offset: String(offset), chunk };
      offset = Number((await ask('/system:receive_release', texts, signal)).received);
    }
  }
  return { manifest, signature };
}
