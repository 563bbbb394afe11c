export class ScenarioFailure extends Error {
  override readonly name = 'StoryFailure';
  readonly file: string;
  readonly line: number;
  readonly problem: string;
  readonly seen: readonly string[];

  constructor(file: string, line: number, problem: string, seen: readonly string[]) {
    super([`${file}:${line}: ${problem}`, ...seen.map((each) => `  ${each}`)].join('\n'));
    this.file = file;
    this.line = line;
    this.problem = problem;
    this.seen = seen;
  }
}
