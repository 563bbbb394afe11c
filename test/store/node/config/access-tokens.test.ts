import { describe, expect, it } from 'vitest';
import { parseAccessTokens } from '../../../../src/store/node/config/access-tokens.ts';

const A = 'a'.repeat(40);
const B = 'b'.repeat(40);

describe('a file of access tokens', () => {
  it('holds one token, as ever', () => {
    expect(parseAccessTokens(`${A}\n`, 'client')).toEqual([
      { role: 'client', token: A, name: 'client' },
    ]);
  });

  it('holds several, each with the name of its user, in any ordinary form', () => {
    const text = `# made in May\r\n${A}\tbilling service\r\n\r\n  ${B}  `;
    expect(parseAccessTokens(text, 'admin').map(({ name, token }) => [name, token])).toEqual([
      ['billing service', A],
      ['admin', B],
    ]);
  });

  it.each([
    ['', 'holds no token'],
    [`${A}\nshort`, 'line 2 holds no token'],
    [`${A} \u001b[31mred`, 'line 1: the name'],
    [
      Array.from({ length: 65 }, (_, i) => String(i).padEnd(40, 'x')).join('\n'),
      'holds 65 tokens; at most 64',
    ],
  ])('is refused with its cause', (text, cause) => {
    expect(() => parseAccessTokens(text, 'client')).toThrow(cause);
  });
});
