/**
 * `attach --diagnose`: prints the steps of a connection to each URL of a cluster, up to the one
 * that fails.
 */

import { readFile } from 'node:fs/promises';
import { credentialText } from '../../base/text/edited-text.ts';
import { UsageError } from '../../base/usage-error.ts';
import {
  type ConnectionCheckResult,
  diagnoseConnection,
} from '../../hosting/system/connection-steps.ts';
import { readTokenFile } from '../../hosting/system/token-file.ts';
import { isEtcdUrl, readEtcdCredentials } from '../terminal/etcd-target.ts';
import type { CliCommandInvocation, GlobalCliOptions } from '../terminal/io.ts';
import { printLinesOrJson } from '../terminal/print.ts';
import { loginEnvironmentOf } from '../terminal/remote-clusters.ts';

const STEP_TIMEOUT_MS = 3_000;
const EXIT_UNREACHABLE = 4;

export async function runConnectionDiagnosis({
  globals,
  io,
}: CliCommandInvocation): Promise<number> {
  const { caFile, tokenFile, urls } = globals;
  if (urls.some(isEtcdUrl)) {
    return report(
      { globals, io },
      urls,
      await etcdDiagnosis(loginEnvironmentOf(globals, io.env), globals),
    );
  }
  if (urls.length === 0 || tokenFile === null) {
    const next = 'attach wss://HOST:PORT --token-file FILE --ca FILE --diagnose';
    throw new UsageError('--diagnose needs the URL of a node and a token', { next });
  }

  const token = readTokenFile(tokenFile);
  const ca = caFile === null ? null : credentialText(await readFile(caFile));
  return report({ globals, io }, urls, (url) =>
    diagnoseConnection({ url, token, ca, timeoutMs: STEP_TIMEOUT_MS }),
  );
}

type Diagnosis = (url: string) => Promise<readonly ConnectionCheckResult[]>;

async function etcdDiagnosis(
  env: CliCommandInvocation['io']['env'],
  { caFile, etcd }: GlobalCliOptions,
): Promise<Diagnosis> {
  const credentials = await readEtcdCredentials(etcd, caFile, env);
  const { diagnoseEtcdConnection } = await import('../../drivers/etcd/diagnose-etcd.ts');
  return (url) => diagnoseEtcdConnection({ url, credentials, timeoutMs: STEP_TIMEOUT_MS });
}

async function report(
  { globals, io }: Pick<CliCommandInvocation, 'globals' | 'io'>,
  urls: readonly string[],
  diagnose: Diagnosis,
): Promise<number> {
  const nodes = await Promise.all(urls.map(async (url) => ({ url, steps: await diagnose(url) })));
  const lines = nodes.flatMap(({ url, steps }) => [url, ...steps.map(formatStep)]);
  await printLinesOrJson(io, globals, lines, { nodes });
  return nodes.every(({ steps }) => steps.every(({ ok }) => ok)) ? 0 : EXIT_UNREACHABLE;
}

const formatStep = ({ ok, step, text }: ConnectionCheckResult): string =>
  `  ${ok ? 'ok    ' : 'FAILED'}  ${step.padEnd(11)}  ${text}`;
