/** The thread in which yaml-worker.ts parses one large file. */
import { parentPort, workerData } from 'node:worker_threads';
import { type ImportWarning, UnreadableError } from './items.ts';
import { parseYaml, type YamlContents, type YamlOptions } from './yaml.ts';

export interface YamlRequest {
  readonly text: string;
  readonly options: YamlOptions;
}

export type YamlResponse = YamlContents | { readonly refusal: ImportWarning };

function respond({ text, options }: YamlRequest): YamlResponse {
  try {
    return parseYaml(text, options);
  } catch (error) {
    if (!(error instanceof UnreadableError)) throw error;
    return { refusal: { line: error.line, message: error.message } };
  }
}

parentPort?.postMessage(respond(workerData));
