/** The verdicts of the core, as whole virtual clusters provoke them. */
import { expect, it } from 'vitest';
import { loadScenario } from '../../../src/lab/debug/load-scenario.ts';
import { parseScenarioScript } from '../../../src/lab/scenario/script.ts';

const CASES: readonly (readonly [statements: string, verdicts: readonly string[]])[] = [
  [
    'timeout n2; wait 10ms',
    ['pre-vote leader-is-alive', 'pre-vote-reply counted', 'pre-vote-reply lost'],
  ],
  [
    'put x 1; wait 60ms',
    ['append appended', 'append-reply committed', 'append-reply matched', 'heartbeat log-matches'],
  ],
  [
    'isolate n3; put x 1; kill n1; wait 10ms; heal 1; timeout n3; wait until n2,n3 agree',
    ['pre-vote log-behind', 'vote granted', 'vote-reply won'],
  ],
  ['let n2 lead', ['timeout-now accepted']],
  [
    'kill n3; put x 1; kill n1; restart n3; wait until n2,n3 agree',
    ['append log-mismatch', 'append-reply backs-up'],
  ],
  [
    'begin a: put x 1; step 2; hold append from n1 to n3; timeout n1; wait for a leader; wait 9ms; deliver append from n1 to n3',
    ['append older-term'],
  ],
];

it.each(CASES)('%s', async (statements, verdicts) => {
  const timeline = await loadScenario(
    parseScenarioScript('case', `cluster 3 led by n1\n${statements.replaceAll('; ', '\n')}`),
  );
  const start = timeline.run.env.now;
  while (timeline.run.step < timeline.moves.length) await timeline.forward();
  const seen = timeline.run.log.trace.rows.flatMap((row) =>
    row.type === 'message' && row.time >= start && row.end?.type === 'received'
      ? `${row.message.kind} ${row.end.verdict}`
      : [],
  );
  expect([...new Set(seen)]).toEqual(expect.arrayContaining([...verdicts]));
});
