import type { Reporter, TestModule } from 'vitest/node';

/** Ends a run with the plain lines that continuous integration reads: `FAILED …` for each failure, then `N passed, N failed`. */
export default class PlainLineReporter implements Reporter {
  onTestRunEnd(modules: readonly TestModule[], unhandledErrors: readonly { readonly message: string }[]): void {
    let passed = 0;
    const failures = unhandledErrors.map(({ message }) => `outside of a test: ${message}`);
    for (const module of modules) {
      const file = module.relativeModuleId;
      // An error in a hook belongs to its suite, whose tests then count as skipped.
      for (const suite of [module, ...module.children.allSuites()])
        failures.push(...suite.errors().map(({ message }) => `${file}: ${message}`));
      for (const test of module.children.allTests()) {
        const { errors, state } = test.result();
        if (state === 'passed') passed += 1;
        if (state === 'failed') failures.push(`${file} > ${test.fullName}: ${errors[0]?.message}`);
      }
    }
    const lines = failures.map((failure) => `FAILED ${failure.split('\n')[0]}\n`);
    process.stdout.write(`\n${lines.join('')}${passed} passed, ${failures.length} failed\n`);
  }
}
