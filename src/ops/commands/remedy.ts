/** Prints the remedy of a finding. */
import type { RemedyStep } from '../explain/finding.ts';

export function formatRemedy(steps: readonly RemedyStep[]): string {
  return steps.map((step) => (step.type === 'command' ? [step.name, ...step.args].join(' ') : step.text)).join('; ');
}
