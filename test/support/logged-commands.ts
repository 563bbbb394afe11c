/** Completes the log rows of fixtures, which have only a text, with the fields that nodes report. */
import type { LoggedCommand, LogRow } from '../../src/protocol/status/status.ts';

export function withCommands<Row extends Pick<LogRow, 'commands' | 'kind' | 'sequences' | 'text'>>(
  row: Row,
): Row {
  if (row.kind !== 'command' || row.commands !== undefined) return row;
  const [, count, list] = /^(\d+) writes: (.*)$/s.exec(row.text) ?? [];
  const texts = list?.split(/, (?=(?:put|delete|cas|if) )/) ?? [row.text];
  return {
    ...(count !== undefined && { sequences: Array(Number(count)).fill(0) }),
    ...row,
    commands: texts.map(parseCommand),
  };
}

function parseCommand(text: string): LoggedCommand {
  if (text === 'open session') return { type: 'open-session', text };
  const [, key, value, bytes, lease] =
    /^put (\S+) (?:"(.*)"|\((\d+) bytes\))( with lease \d+)?$/s.exec(text) ?? [];
  if (key !== undefined) {
    return {
      type: 'put',
      text,
      key,
      ...(bytes === undefined ? { value } : { valueBytes: Number(bytes) }),
      ...(lease !== undefined && { hasLease: true }),
    };
  }

  const [, cutKey, start] = /^put (\S+) "(.*…)$/s.exec(text) ?? [];
  if (cutKey !== undefined) return { type: 'put', text, key: cutKey, value: start, isCut: true };

  const [, deleted] = /^delete (\S+)$/.exec(text) ?? [];
  if (deleted !== undefined) return { type: 'delete', text, key: deleted };

  const [, swapped, expect, to] = /^cas (\S+) (?:absent|"(.*)") -> "(.*)"$/.exec(text) ?? [];
  return swapped === undefined
    ? { type: 'other', text }
    : { type: 'cas', text, key: swapped, expect, value: to };
}
