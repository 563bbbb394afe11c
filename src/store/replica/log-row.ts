import { splitBatch } from '../kv/batch-text.ts';
import { describeBatch, describeKvCommand } from '../kv/command-description.ts';
import { decodeKvCommand } from '../kv/command-text.ts';
import type { KvCommand } from '../kv/commands.ts';
import { decodeConfiguration } from '../raft/log/membership-history.ts';
import type { LogEntry } from '../raft/stored-state.ts';
import type { LogRow } from './status.ts';

const ROW_TEXT = 120;

export function formatRaftLogRow({ index, term, kind, time, data }: LogEntry): LogRow {
  if (kind !== 'command') {
    // The text stays `config`: consoles compare it between nodes of different releases.
    const row = { index, term, kind, time, text: kind, request: null };
    const found = kind === 'config' ? decodeConfiguration(data) : null;
    return found === null
      ? row
      : { ...row, members: { voters: [...found.voters], outgoing: [...found.outgoing], learners: [...found.learners] } };
  }
  const commands = splitBatch(data).map(decodeKvCommand);
  const [first = null] = commands;
  const row = { index, term, kind, time, request: requestOf(first) };
  if (commands.length === 1) return { ...row, text: describeKvCommand(data, ROW_TEXT, first) };
  const sequences = commands.map((command) => requestOf(command)?.sequence ?? 0);
  return { ...row, text: describeBatch(commands, ROW_TEXT), sequences };
}

function requestOf(command: KvCommand | null): LogRow['request'] {
  const request = command === null || command.type === 'open-session' ? null : command.request;
  return request === null ? null : { session: request.session, sequence: request.sequence };
}
