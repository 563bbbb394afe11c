import { describe, expect, it } from 'vitest';
import { formatElectionReasonForScreen, toLegacyJsonWording } from '../../../src/base/text/released-wording.ts';

describe('the wording of release 0.1.0', () => {
  it.each([
    ['paused (pid 2852)', 'stands still (pid 2852)'],
    ['deletes entry 720: it conflicts with the log of leader n1', 'cuts entries 720 to 720: leader n1 has others there'],
    ['starts an election for term 3 (pre-votes: n2, n3, n5)', 'stands for election in term 3 (encouraged by n2, n3, n5)'],
    [
      'steps down and has no leader yet in term 16 (n4 has newer term 16)',
      'steps down and waits for a leader in term 16 (n4 is in term 16)',
    ],
    [
      'n2 led term 1 before. Then, 96 ms before the election: n2 paused (pid 7).',
      'n2 led term 1 before. Then, 96 ms before the election: n2 stands still (pid 7).',
    ],
    [
      'n1 and n3 refuse: it voted for another candidate in this term (Raft §5.2).',
      'n1 and n3 refuse: it has given its one vote of this term to another (Raft §5.2).',
    ],
    ['unexpected argument "leader"', '"leader" is one word too many'],
    [
      'Timed out; nothing was changed. Last error: n1 is (not) there',
      'Nothing was changed when time ran out. Last trouble: n1 is (not) there',
    ],
  ])('is what programs get for "%s"', (screen, released) => {
    expect(toLegacyJsonWording(screen)).toBe(released);
  });

  it('has no part in other texts, nor in what users wrote', () => {
    for (const text of ['n1 leads term 2.', 'killed (pid 3)', 'unexpected argument "paused (pid 3)" here', ''])
      expect(toLegacyJsonWording(text)).toBe(text);
    expect(toLegacyJsonWording('unexpected argument "paused (pid 3)"')).toBe('"paused (pid 3)" is one word too many');
  });

  it('is translated where nodes report the reason of an election', () => {
    expect(formatElectionReasonForScreen('encouraged by n2, n3')).toBe('pre-votes: n2, n3');
    expect(formatElectionReasonForScreen('n2 seems to be gone')).toBe('connection to leader n2 lost');
    expect(formatElectionReasonForScreen('a reason of a later release')).toBe('a reason of a later release');
  });
});
