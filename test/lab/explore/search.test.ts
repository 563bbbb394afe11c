import { expect, it } from 'vitest';
import { FaultSchedule } from '../../../src/lab/explore/fault-schedule.ts';
import { type Fault, formatFaults } from '../../../src/lab/explore/faults.ts';
import { Search, type SearchedRun, type SearchHost } from '../../../src/lab/explore/search.ts';

/**
 * A program with a loop of three calls and a last call. After a fault, it also makes a call to
 * recover.
 */
function runProgram(faults: readonly Fault[]): SearchedRun {
  const schedule: FaultSchedule = new FaultSchedule(faults, () => schedule.openings.length);
  const call = (place: string, number: number): void => {
    for (const fault of schedule.due(['delay', 'lose-reply', 'pause'], place, number, place)) {
      schedule.noteHit(fault);
    }
  };
  for (const number of [1, 2, 3]) call('loop', number);
  call('last', 1);
  if (schedule.hits.length > 0) call('recovery', 1);
  return { schedule };
}

async function search(
  host: Partial<SearchHost<SearchedRun>>,
): Promise<{ order: string[]; result: Search<SearchedRun> }> {
  const order: string[] = [];
  const result = new Search<SearchedRun>({
    seed: 1,
    combinations: 1,
    allows: () => true,
    run: async (faults) => {
      order.push(formatFaults(faults));
      return runProgram(faults);
    },
    judge: () => 'passed',
    failsAlike: () => true,
    findLimit: () => null,
    ...host,
  });

  await result.find(runProgram([]));
  return { order, result };
}

it('tries each kind at each place, then the repetitions, and then the calls that recover', async () => {
  expect((await search({})).order).toEqual([
    'lose-reply at loop#1',
    'lose-reply at last#1',
    'delay at loop#1',
    'pause at loop#1',
    'delay at last#1',
    'pause at last#1',
    'lose-reply at loop#2',
    'lose-reply at loop#3',
    'delay at loop#2',
    'pause at loop#2',
    'delay at loop#3',
    'pause at loop#3',
    'lose-reply at loop#1, delay at recovery#1',
  ]);
});

it('repeats a run that has missed its fault once, and then reports the fault as untried', async () => {
  const allows = ({ kind, target }: Fault): boolean => kind === 'delay' && target === 'last';
  const { order, result } = await search({ allows, judge: () => 'untried' });
  expect(order).toEqual(['delay at last#1', 'delay at last#1']);
  expect([result.singleFaults.tried, result.coverage.untried]).toEqual([
    0,
    [{ place: 'last', kinds: ['delay'] }],
  ]);
});
