import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { asNodeId } from '../../../../src/base/brand.ts';
import {
  chooseInitialMembers,
  describeManualEdit,
  type MembersFileContents,
  MembersFileWriter,
  readMembersFile,
} from '../../../../src/store/node/config/members-file.ts';
import { createRealHost } from '../../../../src/store/node/process/real-host.ts';

const at = (...names: readonly string[]): MembersFileContents['members'] =>
  names.map((name) => ({ id: name, url: `wss://${name}.example:7000/` }));

describe('members in node.json', () => {
  const known: MembersFileContents = {
    members: at('n2', 'n3', 'n4'),
    configured: at('n1', 'n2', 'n3'),
  };

  it('give way to the members of the configuration in force', () => {
    expect(chooseInitialMembers(at('n1', 'n2', 'n3'), known)).toEqual(at('n2', 'n3', 'n4'));
    expect(chooseInitialMembers(at('n1', 'n2', 'n3'), null)).toEqual(at('n1', 'n2', 'n3'));
  });

  it('may have another address than before', () => {
    const [first, , third] = at('n1', 'n2', 'n3');
    const moved = { id: 'n2', url: 'wss://elsewhere:7001/' };
    const configured = [first, moved, third].filter((member) => member !== undefined);
    expect(describeManualEdit(configured, known)).toBeNull();
    expect(chooseInitialMembers(configured, known)).toEqual([moved, ...at('n3', 'n4')]);
  });

  it('may be brought up to date', () => {
    expect(describeManualEdit(at('n4', 'n3', 'n2'), known)).toBeNull();
    expect(chooseInitialMembers(at('n4', 'n3', 'n2'), known)).toEqual(at('n4', 'n3', 'n2'));
  });

  it('cannot add or remove nodes', () => {
    expect(describeManualEdit(at('n2', 'n3', 'n5'), known)).toBe(
      'members: was edited. Restore it to n1, n2, n3, and change the members while the cluster runs: raftkv-tui member add n5=n5.example:7000; raftkv-tui member remove n4',
    );
  });
});

describe('members.json', () => {
  let folder = '';
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'raftkv-members-'));
  });
  afterEach(() => rmSync(folder, { recursive: true, force: true }));

  it('has the newest list after any series of quick changes', async () => {
    const log = vi.fn();
    const writer = new MembersFileWriter(createRealHost(), folder, at('n1'), log);
    for (const count of [1, 2, 3]) {
      const members = at('n1', 'n2', 'n3').slice(0, count);
      writer.update(new Map(members.map(({ id, url }) => [asNodeId(id), url])));
    }

    await writer.written;
    expect(readMembersFile(folder)).toEqual({
      members: at('n1', 'n2', 'n3'),
      configured: at('n1'),
    });

    expect(log).not.toHaveBeenCalled();
    expect(readFileSync(join(folder, 'members.json'), 'utf8')).toContain('n3');
  });

  it('logs a failure to write it', async () => {
    const log = vi.fn();
    new MembersFileWriter(createRealHost(), join(folder, 'missing'), at('n1'), log).update(
      new Map(),
    );
    await expect
      .poll(() => log)
      .toHaveBeenCalledWith('warn', expect.stringContaining('raftkv-tui sync'), expect.anything());
    expect(readMembersFile(join(folder, 'missing'))).toBeNull();
  });
});
