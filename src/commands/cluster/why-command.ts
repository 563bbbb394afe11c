/** The `why` command: explains in sentences what the cluster is doing and what led to it. */

import { explainTerm } from '../../explain/glossary.ts';
import { defineCommand } from '../command.ts';
import { readDiagnosisContext } from '../remedy.ts';
import { answerWhyQuestion } from './why-question.ts';

const REFRESH_MS = 1_000;

export const WHY_COMMAND = defineCommand({
  name: 'why',
  group: 'clusters',
  summary:
    'Explain why a node leads, what a node or an entry waits for, or why a request was refused.',
  params: [
    {
      name: 'about',
      kind: 'node',
      summary:
        'leader, refused, a node, a log index, a Raft concept (topics lists them), or a question that a lesson answers (default: the most serious problem)',
      required: false,
      isPhrase: true,
      extraChoices: new Map([['refused', 'the latest request that was refused in this session']]),
    },
  ],
  examples: [
    'why',
    'why leader',
    'why n3',
    'why 1286',
    'why refused',
    'why log matching',
    'why old leader',
  ],
  effect: 'reads',
  watches: true,
  withoutCluster: ({ values }) => {
    const lines = explainTerm(values.get('about') ?? '');
    return lines === null ? null : { lines, json: { why: lines }, exit: 0, prose: true };
  },
  run: async (context, args) => {
    const { driver, marked, cursor, lastFailure = null } = context;
    await driver.refresh(REFRESH_MS);
    const explanation = { ...readDiagnosisContext(driver, context.wall), failure: lastFailure };
    const question = args.values.get('about') ?? null;
    const lines = answerWhyQuestion(explanation, question, { marked, cursor }, context);
    return { lines, json: { why: lines }, exit: 0, prose: true };
  },
});
