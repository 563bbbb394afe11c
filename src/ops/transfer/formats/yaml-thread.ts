/** The thread in which yaml-worker.ts parses one large file. */
import { parentPort, workerData } from 'node:worker_threads';
import { type ImportWarning, UnreadableError } from './items.ts';
import type { Leaf } from './nested.ts';
import { parseYaml } from './yaml.ts';

export interface YamlRequest {
  readonly text: string;
  readonly flatten: boolean;
}

export type YamlResponse = { readonly leaves: readonly Leaf[] } | { readonly refusal: ImportWarning };

function respond({ text, flatten }: YamlRequest): YamlResponse {
  try {
    return { leaves: parseYaml(text, flatten) };
  } catch (error) {
    if (!(error instanceof UnreadableError)) throw error;
    return { refusal: { line: error.line, message: error.message } };
  }
}

parentPort?.postMessage(respond(workerData));
