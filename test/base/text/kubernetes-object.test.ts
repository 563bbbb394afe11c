import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { bytesToText } from '../../../src/base/byte-text.ts';
import {
  formatKubernetesObject,
  parseKubernetesObjectName,
} from '../../../src/base/text/kubernetes-object.ts';
import { formatStoredValue } from '../../../src/base/text/stored-value.ts';

const field = (number: number, content: Buffer | string): Buffer => {
  const bytes = Buffer.from(content);
  const length =
    bytes.length < 128 ? [bytes.length] : [(bytes.length & 0x7f) | 0x80, bytes.length >> 7];
  return Buffer.concat([Buffer.from([number * 8 + 2, ...length]), bytes]);
};

/**
 * As the API server writes them: TypeMeta, then the object, whose first field is its ObjectMeta.
 */
function stored(kind: string, apiVersion: string, name: string, namespace: string): string {
  const type = Buffer.concat([field(1, apiVersion), field(2, kind)]);
  const metadata = Buffer.concat([
    field(1, name),
    field(2, ''),
    ...(namespace === '' ? [] : [field(3, namespace)]),
    field(5, 'uid'),
  ]);

  const object = Buffer.concat([
    field(1, metadata),
    field(2, Buffer.from([0xff, 0xfe, 0x80, ...new Uint8Array(200)])),
  ]);

  const unknown = Buffer.concat([field(1, type), field(2, object), field(3, ''), field(4, '')]);
  return bytesToText(Buffer.concat([Buffer.from('k8s\0'), unknown]));
}

describe('a value of Kubernetes', () => {
  it('is named by kind, namespace and name', () => {
    const pod = parseKubernetesObjectName(stored('Pod', 'v1', 'nginx', 'default'));
    expect(pod === null ? '' : formatKubernetesObject(pod)).toBe('Pod default/nginx (v1)');
    const node = parseKubernetesObjectName(stored('Node', 'v1', 'höst-1', ''));
    expect(node).toEqual({ kind: 'Node', apiVersion: 'v1', namespace: null, name: 'höst-1' });
  });

  it('is not made up from other bytes', async () => {
    expect(parseKubernetesObjectName('{"kind":"Pod"}')).toBeNull();
    expect(parseKubernetesObjectName('k8s\0')).toBeNull();
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 60 }), (bytes) => {
        const value = bytesToText(Buffer.concat([Buffer.from('k8s\0'), bytes]));
        const found = parseKubernetesObjectName(value);
        expect(found === null || found.name.length > 0).toBe(true);
      }),
      { seed: 5, numRuns: 500 },
    );
  });
});

it('hides a Secret that is stored as JSON, and no other JSON', () => {
  const stored = (kind: string): string =>
    JSON.stringify({
      kind,
      apiVersion: 'v1',
      metadata: { name: 'db', namespace: 'prod' },
      data: { password: 'aHVudGVyMg==' },
    });
  expect(formatStoredValue(stored('Secret'))).toMatch(/^\(Secret prod\/db \(v1\), \d+ B\)$/);
  expect(formatStoredValue(stored('ConfigMap'))).toContain('aHVudGVyMg==');
});
