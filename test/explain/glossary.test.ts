import { existsSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { answerWhyQuestion } from '../../src/commands/cluster/why-question.ts';
import { explainTerm, GLOSSARY } from '../../src/explain/glossary.ts';
import { LESSON_NAMES } from '../../src/lab/lesson/lesson.ts';
import { FAKE_NOW, fakeClusterStatus } from '../support/fake-picture.ts';

const why = (about: string): string =>
  answerWhyQuestion(
    { status: fakeClusterStatus(), events: [], wall: FAKE_NOW, failure: null },
    about,
    {
      marked: [],
      cursor: null,
    },
  ).join(' ');

describe('the glossary', () => {
  it.each([
    'log matching',
    'election restriction',
    'snapshot',
    'prevote',
    'random timeouts',
    'AppendEntries',
    'nextIndex',
    'split brain',
    'what is persisted',
    'learner',
    'log compaction',
    'majority',
    'What is the Log Matching property?',
    'append entries RPC',
  ])('answers why %s', (question) => {
    expect(why(question)).toMatch(/\)\. To see it: raftkv-tui (learn|scenario) /);
  });

  it.each([
    ['RPC', 'rpc'],
    ['What is an RPC?', 'rpc'],
    ['json-rpc', 'rpc'],
    ['RequestVote RPC', 'first-election'],
    ['log replication', 'minority-write'],
    ['领导者选举', 'first-election --lang zh'],
    ['日志复制', 'minority-write --lang zh'],
    ['远程过程调用', 'rpc --lang zh'],
  ])('leads from why %s to its lesson, also without a cluster', (question, lesson) => {
    expect(explainTerm(question)?.[1]).toBe(`To see it: raftkv-tui learn ${lesson}`);
  });

  it('takes no term for an empty question', () => {
    expect(explainTerm('')).toBeNull();
  });

  it('gives each term two sentences, a lesson or scenario that exists, and names of its own', () => {
    for (const [names, text, demo] of GLOSSARY) {
      const [kind, name = ''] = demo.split(' ');
      expect(text.split(/\.(?: |$)/), names).toHaveLength(3);
      expect(
        kind === 'lesson'
          ? LESSON_NAMES.some((each) => each === name)
          : existsSync(`scenarios/${name}.txt`),
        demo,
      ).toBe(true);
      for (const each of names.split('|')) expect(explainTerm(each)?.[0], each).toBe(text);
    }
  });

  it('leaves nodes and the leader to the cluster, and helps with an unknown word', () => {
    expect(why('leader')).toContain('n1');
    expect(why('topics')).toContain('log matching, ');
    expect(() => why('snapshit')).toThrow(
      expect.objectContaining({ next: 'did you mean snapshot?' }),
    );
    expect(() => why('n7')).toThrow('there is no node "n7"');
  });
});
