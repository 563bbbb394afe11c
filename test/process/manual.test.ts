/**
 * The commands of two guides print what their pages show. guides-in-order.test.ts runs all pages,
 * in full searches. CONTRIBUTING.md describes the notation.
 */
import { it } from 'vitest';
import { embeddedCluster } from './embedded-cluster.ts';
import { expectExamples } from './run-examples.ts';

it.each(['docs/guides/keys-and-values.md', 'docs/guides/client.md'])(
  'runs the examples of %s',
  async (page) => expectExamples(page, (await embeddedCluster({ nodes: 1 })).home),
);
