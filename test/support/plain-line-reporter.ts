import type { Reporter, TestCase, TestModule, TestSuite } from 'vitest/node';

/** Enough for a screen. The end of a log must have room for several failures. */
const MAX_FAILURE_CHARACTERS = 1_200;

/**
 * Ends a run with the plain lines that continuous integration reads: `SKIPPED …` for each test or
 * suite that lacks a program or root, `FAILED …` for each failure, then `N passed, N failed`. A
 * note, if one is given, comes before them.
 */
export default class PlainLineReporter implements Reporter {
  readonly #note: string;

  constructor({ note = '' }: { readonly note?: string } = {}) {
    this.#note = note;
  }

  onTestRunEnd(
    modules: readonly TestModule[],
    unhandledErrors: readonly { readonly message: string }[],
  ): void {
    let passed = 0;
    const failures = unhandledErrors.map(({ message }) => `outside of a test: ${message}`);
    for (const module of modules) {
      const file = module.relativeModuleId;
      // An error in a hook belongs to its suite, whose tests then count as skipped.
      for (const suite of [module, ...module.children.allSuites()]) {
        failures.push(...suite.errors().map(({ message }) => `${file}: ${message}`));
      }
      for (const test of module.children.allTests()) {
        const { errors, state } = test.result();
        if (state === 'passed') passed += 1;
        if (state === 'failed') failures.push(`${file} > ${test.fullName}: ${errors[0]?.message}`);
      }
    }

    const unmet = modules.flatMap(findUnmet);
    const skipped = unmet.map(describeSkipped);
    if (unmet.some((each) => each.meta().missingPrograms !== undefined)) {
      skipped.push('On Debian and Ubuntu, .ci/install-programs installs the missing programs.\n');
    }

    const lines = failures.map(describeFailure);
    process.stdout.write(
      `\n${[this.#note, ...skipped, ...lines].join('')}${passed} passed, ${failures.length} failed\n`,
    );
  }
}

/** The outermost tests and suites whose requirements are not met. */
function findUnmet(parent: TestModule | TestSuite): (TestCase | TestSuite)[] {
  return parent.children.array().flatMap((child) => {
    if (listMissing(child).length > 0) return [child];
    return child.type === 'suite' ? findUnmet(child) : [];
  });
}

function listMissing(test: TestCase | TestSuite): readonly string[] {
  const { missingPrograms = [], missingRight } = test.meta();
  return missingRight === undefined ? missingPrograms : [missingRight, ...missingPrograms];
}

/** Joins the lines of the message, since the cause is often a screen below its first line. */
function describeFailure(failure: string): string {
  return `FAILED ${failure.replace(/[\s─│]+/g, ' ').slice(0, MAX_FAILURE_CHARACTERS)}\n`;
}

function describeSkipped(test: TestCase | TestSuite): string {
  return `SKIPPED without ${listMissing(test).join(', ')}: ${test.module.relativeModuleId} > ${test.fullName}\n`;
}
