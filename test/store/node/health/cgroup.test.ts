import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import {
  countOutOfMemoryKills,
  readGroupMemory,
} from '../../../../src/store/node/health/cgroup.ts';

function tree(membership: string, files: Readonly<Record<string, string>>) {
  const mount = mkdtempSync(join(tmpdir(), 'raftkv-cgroup-'));
  onTestFinished(() => rmSync(mount, { recursive: true }));
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(mount, path)), { recursive: true });
    writeFileSync(join(mount, path), `${text}\n`);
  }
  return { membership, mount };
}

it('finds the lowest limit among the parents, with the memory of that whole group', () => {
  const source = tree('0::/a/b/c\n', {
    'a/b/c/memory.max': 'max',
    'a/b/c/memory.events': 'oom 3\noom_kill 2',
    'a/b/memory.max': '9000',
    'a/memory.max': '5000',
    'a/memory.stat': 'anon 300\nfile 4000\nshmem 20',
  });
  expect(readGroupMemory(source)).toEqual({ group: '/a', limitBytes: 5000, usedBytes: 320 });
  expect(countOutOfMemoryKills(source)).toBe(2);
});

it('reads version 1, also in a container that does not see the parents', () => {
  const source = tree('4:memory:/pod/container\n0::/\n', {
    'memory/memory.limit_in_bytes': '9223372036854771712',
    'memory/memory.stat': 'hierarchical_memory_limit 7000\ntotal_rss 100',
  });
  expect(readGroupMemory(source)).toEqual({ group: '/', limitBytes: 7000, usedBytes: 100 });
});

it('finds no limit if no group has one', () => {
  expect(readGroupMemory(tree('0::/a\n', { 'a/memory.max': 'max' }))).toBeNull();
});
