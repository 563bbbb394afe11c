/**
 * The one check of what a node's next start needs. It runs before a start, for `doctor`, and as
 * `node --check`; a reload runs the part on certificates. It changes nothing, and it only reports:
 * a start is always attempted, and fails with its own error.
 */
import { errorMessageOf } from '../../../base/cluster-error.ts';
import type { StartProblem } from '../../../protocol/status/status.ts';
import { assertDirectoryUnlocked, DirectoryLockHeldError } from '../../storage/lock.ts';
import { type LoadedNodeConfig, loadNodeConfig } from '../config/load-config.ts';
import { checkAddress, listPorts } from './address.ts';
import { checkCertificates } from './certificates.ts';
import { checkDataFolder } from './data-folder.ts';
import { withinTimeout } from './timeout.ts';

const MAX_TEXT_LENGTH = 2_000;

export interface StartCheck {
  /** Null if the configuration is unusable. Nothing else is checked then. */
  readonly loaded: LoadedNodeConfig | null;
  readonly problems: readonly StartProblem[];
}

/** `running` is given by the node itself: the configuration with which it has started. */
export async function checkNextStart(
  file: string,
  running?: LoadedNodeConfig,
  timeoutMs?: number,
): Promise<StartCheck> {
  let loaded: LoadedNodeConfig;
  try {
    // The superuser may check a node that runs as another user.
    loaded = await loadNodeConfig(file, {
      anyOwner: running === undefined && process.getuid?.() === 0,
    });
  } catch (error) {
    const text = errorMessageOf(error).slice(0, MAX_TEXT_LENGTH);
    return {
      loaded: null,
      problems: [{ topic: 'configuration', level: 'fatal', text, remedy: 'correct that file' }],
    };
  }

  const holder = running ?? ((await isRunning(loaded)) ? loaded : null);
  const problems = await checkLoaded(
    loaded,
    holder === null ? [] : listPorts(holder.config),
    timeoutMs,
  );

  return {
    loaded,
    problems: [...problems, ...(running === undefined ? [] : listChanges(running, loaded))],
  };
}

/**
 * `ownPorts` are not tried, because the node has them open or is about to open them. Never rejects.
 */
export async function checkLoaded(
  loaded: LoadedNodeConfig,
  ownPorts: readonly number[],
  timeoutMs?: number,
): Promise<readonly StartProblem[]> {
  const parts = [
    ['certificate', checkCertificates(loaded)],
    ['address', checkAddress(loaded.config, ownPorts)],
    ['data', checkDataFolder(loaded)],
  ] as const;

  const results = parts.map(([topic, part]) =>
    withinTimeout(part, timeoutMs).catch((error): readonly StartProblem[] => [
      {
        topic,
        level: 'note',
        text: `the ${topic} check has not finished: ${errorMessageOf(error)}`,
        isUnfinished: true,
      },
    ]),
  );

  const damaged = (loaded.damagedFiles ?? []).map(
    (text): StartProblem => ({
      topic: 'certificate',
      level: 'warning',
      text,
      remedy: 'correct that file',
    }),
  );

  const doubts = (loaded.doubts ?? []).map(
    (text): StartProblem => ({ topic: 'configuration', level: 'note', text }),
  );

  return [...damaged, ...doubts, ...(await Promise.all(results)).flat()];
}

const isRunning = ({ dataDir }: LoadedNodeConfig): Promise<boolean> =>
  assertDirectoryUnlocked(dataDir, 'node').then(
    () => false,
    (error) => error instanceof DirectoryLockHeldError,
  );

/** Edits that are valid, but after which the node may come back without its data or its peers. */
function listChanges(running: LoadedNodeConfig, next: LoadedNodeConfig): readonly StartProblem[] {
  const readers: readonly (readonly [
    string,
    StartProblem['topic'],
    (loaded: LoadedNodeConfig) => string,
  ])[] = [
    ['dataDir', 'data', ({ dataDir }) => dataDir],
    ['listen', 'address', ({ config: { listen } }) => `${listen.host} port ${listen.port}`],
    ['leaseReads', 'configuration', ({ config }) => String(config.leaseReads === true)],
  ];

  return readers
    .filter(([, , read]) => read(running) !== read(next))
    .map(([name, topic, read]) => ({
      topic,
      level: 'warning',
      text: `node.json changes ${name} from ${read(running)} to ${read(next)} at the next start`,
      remedy: `undo that edit of ${name} unless it is intended`,
    }));
}
