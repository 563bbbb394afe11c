import { X509Certificate } from 'node:crypto';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { createMachineFolders } from '../../../src/hosting/deploy/machine-folders.ts';
import { parseMachineAddresses } from '../../../src/hosting/system/machine-address.ts';
import { loadNodeConfig } from '../../../src/store/node/config/load-config.ts';

let parent = '';
beforeEach(() => {
  parent = mkdtempSync(join(tmpdir(), 'raftkv-machines-'));
});
afterEach(() => rmSync(parent, { recursive: true, force: true }));

const machines = parseMachineAddresses([
  'n1=host1:7000',
  'n2=10.0.0.2:7000',
  'n3=[2001:db8::3]:7001',
]);
const certificateOf = (...path: readonly string[]): X509Certificate =>
  new X509Certificate(readFileSync(join(parent, 'prod', ...path)));

describe('createMachineFolders', () => {
  it('writes a folder for each machine that its node starts from', async () => {
    const { clusterName, members } = await createMachineFolders({
      out: join(parent, 'prod'),
      machines,
    });

    expect(clusterName).toBe('prod');
    for (const { id } of machines) {
      const { config, dataDir, tls, warnings } = await loadNodeConfig(
        join(parent, 'prod', id, 'node.json'),
      );
      expect(config).toMatchObject({ id, members, clusterName: 'prod' });
      expect(config.listen.host).toBe(id === 'n2' ? '0.0.0.0' : '::');
      expect(readdirSync(dataDir)).toEqual([]);
      expect(tls?.ca).toBe(readFileSync(join(parent, 'prod', 'ca.crt'), 'utf8'));
      expect(warnings).toEqual([]);
    }

    expect(members.map(({ url }) => url)).toEqual([
      'wss://host1:7000/',
      'wss://10.0.0.2:7000/',
      'wss://[2001:db8::3]:7001/',
    ]);
  });

  it('signs certificates that name the node and its address', async () => {
    await createMachineFolders({ out: join(parent, 'prod'), machines });
    const authority = certificateOf('ca.crt');
    expect(authority.ca).toBe(true);
    const [first, second, third] = machines.map(({ id }) => certificateOf(id, 'node.crt'));
    for (const certificate of [first, second, third]) {
      expect(certificate?.verify(authority.publicKey)).toBe(true);
      expect(certificate?.checkIssued(authority)).toBe(true);
      expect(certificate?.ca).toBe(false);
    }

    expect(first?.checkHost('n1')).toBe('n1');
    expect(first?.checkHost('host1')).toBe('host1');
    expect(first?.checkHost('n2')).toBeUndefined();
    expect(second?.checkIP('10.0.0.2')).toBe('10.0.0.2');
    expect(third?.checkIP('2001:db8::3')).toBe('2001:db8::3');
  });

  it('makes all files private to their owner', async () => {
    await createMachineFolders({ out: join(parent, 'prod'), machines });
    const names = ['', ...readdirSync(join(parent, 'prod'), { recursive: true, encoding: 'utf8' })];
    expect(
      names.filter((name) => (statSync(join(parent, 'prod', name)).mode & 0o077) !== 0),
    ).toEqual([]);
  });

  it('overwrites nothing, and takes a folder that is empty', async () => {
    const out = join(parent, 'prod');
    mkdirSync(out);
    await createMachineFolders({ out, machines });
    const before = readFileSync(join(out, 'ca.key'), 'utf8');
    await expect(createMachineFolders({ out, machines })).rejects.toThrow(`${out} is not empty`);
    expect(readFileSync(join(out, 'ca.key'), 'utf8')).toBe(before);
    writeFileSync(join(parent, 'file'), 'text');
    await expect(createMachineFolders({ out: join(parent, 'file'), machines })).rejects.toThrow(
      'is a file',
    );
  });

  it('fills the data folders before it publishes the folder, and cleans up after a failure', async () => {
    const out = join(parent, 'prod');
    const filled: string[] = [];
    const fillDataDir = async (dataDir: string, { id }: { readonly id: string }): Promise<void> => {
      expect(existsSync(out)).toBe(false);
      writeFileSync(join(dataDir, 'snapshot'), id);
      filled.push(id);
      if (filled.length === 5) throw new Error('no space is left');
    };

    await createMachineFolders({ out, machines, fillDataDir });
    expect(
      machines.map(({ id }) => readFileSync(join(out, id, 'data', 'snapshot'), 'utf8')),
    ).toEqual(['n1', 'n2', 'n3']);

    rmSync(out, { recursive: true });
    await expect(createMachineFolders({ out, machines, fillDataDir })).rejects.toThrow(
      'no space is left',
    );

    expect(readdirSync(parent)).toEqual([]);
  });
});
