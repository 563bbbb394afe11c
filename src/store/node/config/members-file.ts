/**
 * Reads and writes members.json, which is next to a node's node.json and contains the members of
 * the current configuration. A node that has lost its disk starts with them, since `members` in
 * node.json may be years old. The file also shows whether `members` was edited by hand.
 */

import { z } from 'zod';
import type { NodeId } from '../../../base/brand.ts';
import { LIMITS } from '../../../base/limits.ts';
import { editedText } from '../../../base/text/edited-text.ts';
import type { Disk } from '../../storage/disk.ts';
import { type FileReader, realFiles } from '../data/file-reader.ts';
import { LatestFile } from '../data/latest-file.ts';
import type { NodeLogger } from '../log/node-log.ts';
import type { NodeConfig } from './config.ts';

export const MEMBERS_FILE_NAME = 'members.json';

type Members = NodeConfig['members'];

const members = z.array(z.strictObject({ id: z.string(), url: z.string() })).max(LIMITS.maxNodes);
/**
 * members.json. `members` are the current members; `configured` is what node.json listed at the
 * time.
 */
export const MembersFile = z.strictObject({ members, configured: members });
export type MembersFileContents = z.infer<typeof MembersFile>;

/**
 * Reads the node's members.json, which contains the current cluster members; null if it is missing
 * or invalid.
 */
export function readMembersFile(
  folder: string,
  files: FileReader = realFiles,
): MembersFileContents | null {
  try {
    return MembersFile.parse(JSON.parse(editedText(files.read(`${folder}/${MEMBERS_FILE_NAME}`))));
  } catch {
    return null;
  }
}

/**
 * For a log without a configuration. Editing node.json can correct the members' addresses, but not
 * their names.
 */
export function chooseInitialMembers(
  configured: Members,
  known: MembersFileContents | null,
): Members {
  if (known === null || !hasSameNames(configured, known.configured)) return configured;
  const before = new Map(known.configured.map(({ id, url }) => [id, url]));
  const corrected = new Map(
    configured.filter(({ id, url }) => before.get(id) !== url).map(({ id, url }) => [id, url]),
  );
  return known.members.map(({ id, url }) => ({ id, url: corrected.get(id) ?? url }));
}

/**
 * If names in `members` of node.json were edited by hand, returns a message with the commands to
 * use instead; null otherwise.
 */
export function describeManualEdit(
  configured: Members,
  known: MembersFileContents | null,
): string | null {
  if (
    known === null ||
    hasSameNames(configured, known.configured) ||
    hasSameNames(configured, known.members)
  ) {
    return null;
  }

  const [ids, present] = [configured, known.members].map((list) => list.map(({ id }) => id));
  const added = configured.filter(({ id }) => present?.includes(id) === false);
  const removed = present?.filter((id) => ids?.includes(id) === false) ?? [];
  const commands = [
    ...added.map(({ id, url }) => `raftkv-tui member add ${id}=${new URL(url).host}`),
    ...removed.map((id) => `raftkv-tui member remove ${id}`),
  ];

  const before = known.configured.map(({ id }) => id).join(', ');
  return `members: was edited. Restore it to ${before}, and change the members while the cluster runs: ${commands.join('; ')}`;
}

export class MembersFileWriter {
  readonly #file: LatestFile;
  readonly #configured: Members;
  #text: string;

  constructor(
    host: { readonly configDisk: Disk; readonly files: FileReader },
    folder: string,
    configured: Members,
    log: NodeLogger,
  ) {
    const warning = `${MEMBERS_FILE_NAME} cannot be written: after a member change, run raftkv-tui sync and give this node its updated folder`;
    this.#file = new LatestFile(host.configDisk, folder, MEMBERS_FILE_NAME, ({ message }) =>
      log('warn', warning, { error: message, folder }),
    );
    this.#configured = configured;
    const known = readMembersFile(folder, host.files);
    this.#text = known === null ? '' : formatMembersFile(known);
  }

  get exists(): boolean {
    return this.#text !== '';
  }

  get written(): Promise<unknown> {
    return this.#file.written;
  }

  update(present: ReadonlyMap<NodeId, string>): void {
    const text = formatMembersFile({
      members: [...present].map(([id, url]) => ({ id, url })),
      configured: this.#configured,
    });
    if (text !== this.#text) this.#file.set(text);
    this.#text = text;
  }
}

export const formatMembersFile = (known: MembersFileContents): string =>
  `${JSON.stringify(known, null, 2)}\n`;

function hasSameNames(one: Members, other: Members): boolean {
  return one.length === other.length && one.every(({ id }) => other.some((each) => each.id === id));
}
