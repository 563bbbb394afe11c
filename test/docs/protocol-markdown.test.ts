import { describe, expect, it } from 'vitest';
import { RPC_METHODS } from '../../src/store/wire/methods.ts';
import { renderProtocolMarkdown } from './protocol-markdown.ts';

describe('the protocol reference', () => {
  it('has a heading for every method', () => {
    const reference = renderProtocolMarkdown();
    for (const name of Object.keys(RPC_METHODS)) expect(reference).toContain(`### \`${name}\`\n`);
    expect(reference).not.toContain('undefined');
    expect(reference).not.toContain('[object');
  });
});
