import { expect, it } from 'vitest';
import { findCommand, listAvailableCommands } from '../../src/commands/registry.ts';
import { TABLE } from '../support/surface-table.ts';

it('has a row in test/support/surface-table.ts for every store command', () => {
  const names = listAvailableCommands('shell', null).flatMap(({ group, name }) =>
    group === 'keys and values' ? name : [],
  );
  expect(new Set(TABLE.map(([line]) => findCommand(line.split(' ')[0] ?? '')?.name))).toEqual(
    new Set(names),
  );
});
