import type { RecordedOperation } from '../../src/check/history.ts';
import { HistoryParser } from '../../src/check/parse-history.ts';

export function parseOperationHistory(text: string): readonly RecordedOperation[] {
  const parser = new HistoryParser();
  parser.push(text);
  return parser.end();
}
