import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { compactJson, findCompactLayout, indentJson } from '../../../src/base/text/json-layout.ts';

function indentAndCompact(json: string): string | null {
  const layout = findCompactLayout(json);
  return layout && compactJson(indentJson(json).join('\n'), layout);
}

it('returns compact JSON byte for byte', async () => {
  const examples: [string][] = [['{"b": 1.0, "1": "\\/, :", "b": []}\n'], ['[1e400,-0]']];
  const arrays = fc.json().map((json) => `[${json}]`);
  await fc.assert(
    fc.property(arrays, (json) => indentAndCompact(json) === json),
    { examples },
  );
});

it.each(['{ "a":1}', '[1, 2,3]', '{\n"a":1}', '{"a":', '7'])('leaves %j as it is', (text) => {
  expect(findCompactLayout(text)).toBeNull();
});
