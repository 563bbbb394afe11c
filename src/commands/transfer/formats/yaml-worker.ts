/**
 * Decides where YAML is parsed. The syntax tree takes about a hundred times the memory of its text,
 * so a large file gets a thread, whose heap is bounded, and is freed before the import begins. The
 * package yaml is loaded only from here.
 */
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { systemErrorCodeOf } from '../../../base/cluster-error.ts';
import { threadModuleUrl } from '../../../base/package-files.ts';
import { THREAD_LIMITS } from '../../../base/thread-limits.ts';
import { type Item, UnreadableError } from './items.ts';
import { batchLeaves, NESTED_LIMITS, readWhole } from './nested.ts';
import type { YamlContents, YamlOptions } from './yaml.ts';
import type { YamlRequest, YamlResponse } from './yaml-thread.ts';

/** A smaller file is not worth the start of a thread. */
export const MIN_THREAD_CHARACTERS = 100_000;
const YOUNG_GENERATION_MB = 8;

export async function* readYaml(
  source: AsyncIterable<string>,
  { flatten, document }: YamlOptions,
): AsyncGenerator<readonly Item[]> {
  const { leaves } = await parse(await readWhole(source), { flatten, document });
  yield* batchLeaves(leaves);
}

async function parse(text: string, options: YamlOptions): Promise<YamlContents> {
  if (text.length < MIN_THREAD_CHARACTERS) {
    return (await import('./yaml.ts')).parseYaml(text, options);
  }
  const response = await parseInThread({ text, options });
  if ('refusal' in response) {
    throw new UnreadableError(response.refusal.message, response.refusal.line);
  }
  return response;
}

async function parseInThread(request: YamlRequest): Promise<YamlResponse> {
  const thread = new Worker(threadModuleUrl('commands/transfer/formats/yaml-thread'), {
    workerData: request,
    resourceLimits: {
      ...THREAD_LIMITS,
      maxYoungGenerationSizeMb: YOUNG_GENERATION_MB,
      maxOldGenerationSizeMb: NESTED_LIMITS.parserHeapMb,
    },
  });

  try {
    const [response] = await once(thread, 'message');
    return response;
  } catch (error) {
    if (systemErrorCodeOf(error) !== 'ERR_WORKER_OUT_OF_MEMORY') throw error;
    throw new UnreadableError(
      `parsing the file takes more than ${NESTED_LIMITS.parserHeapMb} MiB; split it into several files`,
      1,
    );
  } finally {
    await thread.terminate();
  }
}
