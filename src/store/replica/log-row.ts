import { describeKvCommand } from '../kv/command-description.ts';
import { decodeKvCommand } from '../kv/command-text.ts';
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
  const command = decodeKvCommand(data);
  const named = command === null || command.type === 'open-session' ? null : command.request;
  const request = named === null ? null : { session: named.session, sequence: named.sequence };
  return { index, term, kind, time, text: describeKvCommand(data, ROW_TEXT, command), request };
}
