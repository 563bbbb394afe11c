import { dirname } from 'node:path';
import { InvariantViolation } from '../../base/assert.ts';
import { realClock } from '../../base/clock.ts';
import { toError } from '../../base/cluster-error.ts';
import { HAS_SIGNALS } from '../../base/platform.ts';
import {
  CLUSTER_FILE_ENV_VARIABLE,
  NODE_READY_FD_ENV_VARIABLE,
} from '../../protocol/process/environment.ts';
import type { NodeCheck, StartProblem } from '../../protocol/status/status.ts';
import { exitCauseOf } from '../storage/storage-error.ts';
import { listPorts, resolveNames } from './check/address.ts';
import { reportFailedStart } from './check/failed-start.ts';
import { checkLoaded, checkNextStart } from './check/start-check.ts';
import { CredentialWatch } from './config/credential-watch.ts';
import { type LoadedNodeConfig, loadNodeConfig, NodeConfigError } from './config/load-config.ts';
import { RecentErrors } from './health/recent-errors.ts';
import { RunHistory } from './health/run-history.ts';
import { createNodeLogger, ignoreStreamErrors } from './log/node-log.ts';
import type { NodeStartConfirmations, NodeStartOptions } from './node-context.ts';
import { watchForDeletedCluster } from './process/deleted-cluster.ts';
import { createReadyNotifier } from './process/ready-descriptor.ts';
import { obeyRequestFiles } from './process/request-files.ts';
import { notifySystemd } from './process/systemd.ts';
import { type RunningNode, startNodeInThisProcess } from './start-node.ts';

/** Exit codes of a node process, after sysexits.h. The command `start` describes them as text. */
export const EXIT = { ok: 0, failed: 1, bug: 70, disk: 74, config: 78 } as const;

/** Runs one node in the foreground until SIGTERM or SIGINT; resolves with the exit code. */
export async function runNodeUntilSignal(
  configFile: string,
  confirmed: NodeStartConfirmations = {},
): Promise<number> {
  ignoreStreamErrors(process.stdout);
  const stopped = Promise.withResolvers<number>();
  const credentials = Promise.withResolvers<CredentialWatch>();
  let node: RunningNode | null = null;
  let runs: RunHistory | null = null;
  let isStopping = false;
  let problems: readonly StartProblem[] = [];

  // Until its configuration is read, the node is known only by that file.
  let log = createNodeLogger(configFile);
  const fatal = (error: Error): void => {
    const bug = error instanceof InvariantViolation || error.name === 'TypeError';
    log('error', 'fatal', { error: error.message, cause: exitCauseOf(error), stack: error.stack });
    runs?.end(error);
    // Exits immediately, without closing anything: a node must acknowledge nothing more after a
    // disk error or a bug.
    process.exit(bug ? EXIT.bug : EXIT.disk);
  };

  process.on('unhandledRejection', (reason) => fatal(toError(reason)));
  process.on('uncaughtException', fatal);
  for (const signal of ['SIGTERM', 'SIGINT'] as const) {
    process.once(signal, () => {
      log('info', 'stopping', { signal });
      notifySystemd('stopping', log);
      // If the signal arrives while the node is still reading its store, the process ends
      // immediately, since the node has acknowledged nothing.
      if (node === null) return stopped.resolve(EXIT.ok);
      // The lock of the folder is released later, and a supervisor may kill a node that is slow to
      // stop.
      if (!isStopping) runs?.end(null);
      if (!isStopping) drainAndStop(node).then(() => stopped.resolve(EXIT.ok), fatal);
      isStopping = true;
    });
  }

  // Commands send no faults to a paused node, and do not learn when a signal from outside resumes
  // it.
  process.on('SIGCONT', () => node?.readFaultPlan());
  // A node that is still reading its store has read the old tokens, so the reload waits for it.
  process.on('SIGHUP', () => void credentials.promise.then((watch) => watch.reload()));
  if (!HAS_SIGNALS) obeyRequestFiles(dirname(configFile), realClock);
  const clusterFile = process.env[CLUSTER_FILE_ENV_VARIABLE];
  if (clusterFile !== undefined) {
    watchForDeletedCluster(clusterFile, realClock, () =>
      fatal(new Error('the folder of the cluster was deleted')),
    );
  }

  try {
    const onServing = createReadyNotifier(process.env[NODE_READY_FD_ENV_VARIABLE]);
    const config = await loadNodeConfig(configFile);
    log = createNodeLogger(config.config.id);
    runs = new RunHistory(config.dataDir);
    problems = (await checkLoaded(config, listPorts(config.config))).filter(
      ({ level }) => level !== 'note',
    );
    for (const { remedy, text } of problems) {
      log('warn', `the check before the start found that ${text}`, { remedy });
    }
    const hooks = {
      ...confirmed,
      ...createCheckHooks(configFile, config),
      onFatal: fatal,
      onServing,
    };
    const starting = startNodeInThisProcess(config, hooks, runs).then((started) => {
      node = started;
      runs?.begin();
      const watch = new CredentialWatch(configFile, config, started, log);
      watch.start(realClock);
      credentials.resolve(watch);
      notifySystemd('ready', log);
    });
    await Promise.race([starting, stopped.promise]);
  } catch (error) {
    const { message } = toError(error);
    log('error', 'cannot start', { error: message, cause: exitCauseOf(error) });
    await reportFailedStart(configFile, message, problems);
    if (error instanceof NodeConfigError) return EXIT.config;
    return isDiskError(error) ? EXIT.disk : EXIT.failed;
  }

  return stopped.promise;
}

/** Calls that arrive together share one check. */
function createCheckHooks(
  configFile: string,
  running: LoadedNodeConfig,
): Pick<NodeStartOptions, 'check' | 'observeLog'> {
  const errors = new RecentErrors();
  let pending: Promise<NodeCheck> | null = null;
  return {
    observeLog: (log) => errors.observe(log),
    check: (urls) => {
      pending ??= Promise.all([checkNextStart(configFile, running), resolveNames(urls)])
        .then(([{ problems }, names]) => ({ problems, names, errors: errors.list() }))
        .finally(() => {
          pending = null;
        });
      return pending;
    },
  };
}

async function drainAndStop(node: RunningNode): Promise<void> {
  await node.drain();
  await node.stop();
}

function isDiskError(error: unknown): boolean {
  return error instanceof Error && error.name === 'StorageError';
}
