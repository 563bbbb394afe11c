import { describe, expect, it } from 'vitest';
import { RPC_METHODS } from '../../src/protocol/calls/methods.ts';
import { renderProtocolMarkdown } from './protocol-markdown.ts';

describe('the protocol reference', () => {
  it('names every method', () => {
    const reference = renderProtocolMarkdown();
    for (const name of Object.keys(RPC_METHODS)) {
      expect(reference).toMatch(new RegExp(`\`${name}[(\`]`));
    }
    expect(reference).not.toContain('undefined');
    expect(reference).not.toContain('[object');
  });

  it('shows `after` where it is not the common field of writes', () => {
    const reference = renderProtocolMarkdown();

    expect(reference).toContain('`view.leases(after)`');
    expect(reference).not.toMatch(/`kv\.put\([^)]*after/);
  });
});
