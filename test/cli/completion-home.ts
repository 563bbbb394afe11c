import { createClusterDir } from '../../src/hosting/local/folder/directory.ts';

/**
 * Creates the folders of two stopped clusters: `default` with n1 and n2, and `demo` with n1 and n7.
 */
export async function createStoppedClusters(home: string): Promise<void> {
  for (const [name, ids] of Object.entries({ default: ['n1', 'n2'], demo: ['n1', 'n7'] })) {
    const nodes = ids.map((id, at) => ({ id, url: `ws://127.0.0.1:${at + 1}`, port: at + 1 }));
    await createClusterDir(home, {
      name,
      clusterId: 'a'.repeat(32),
      createdAt: 0,
      nodes,
      options: { basePort: null },
    });
  }
}
