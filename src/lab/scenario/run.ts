/**
 * Runs a scenario statement by statement, and compares its output with the expected output in the
 * file.
 */

import { InvariantViolation } from '../../base/assert.ts';
import { UsageError } from '../../base/usage-error.ts';
import { Cast } from './cast.ts';
import { ScenarioContext } from './context.ts';
import type { ScenarioEnvironment, ScenarioEnvironmentFactory } from './environment.ts';
import { ScenarioInterpreter } from './interpreter.ts';
import { ScenarioNames } from './names.ts';
import { isRunOfOtherRelease, matchesExpectedLine, OTHER_TIMING } from './run-hash.ts';
import type { ScenarioBlock, ScenarioLine, ScenarioScript } from './script.ts';
import { ScenarioFailure, ScenarioScriptError } from './script-error.ts';
import { describeRoles } from './show.ts';

/** Callbacks of a running scenario. The scenario waits for the promise that a callback returns. */
export interface ScenarioCallbacks {
  readonly onSentence?: (sentence: ScenarioLine) => Promise<void> | void;
  readonly onOutput?: (lines: readonly string[]) => Promise<void> | void;
  /**
   * Pauses are allowed only here and at `say`, since other statements may have to follow each other
   * quickly.
   */
  readonly onParagraph?: (lines: readonly string[]) => Promise<void> | void;
  readonly onEnv?: (env: ScenarioEnvironment) => void;
}

export interface ScenarioResult {
  readonly outputs: readonly (readonly string[])[];
  readonly failure: ScenarioFailure | ScenarioScriptError | null;
}

export interface ScenarioRunOptions {
  readonly audience?: ScenarioCallbacks;
  /**
   * Collects the output without comparing it, so that it can be written into the file as the
   * expected output.
   */
  readonly update?: boolean;
  /**
   * True if the caller closes the scenario's cluster. Otherwise it is closed at the end of the run.
   */
  readonly keepsEnv?: boolean;
}

export async function runScenarioScript(
  script: ScenarioScript,
  open: ScenarioEnvironmentFactory,
  options: ScenarioRunOptions = {},
): Promise<ScenarioResult> {
  const outputs: (readonly string[])[] = [];
  const env = await open(script.shape);
  try {
    const cast = new Cast(env.driver.status());
    const audience = withNodeNames(options.audience ?? {}, cast, env);
    const run = new ScenarioRun(script, cast.environment(env), audience);
    for (const block of script.blocks) {
      const output = await run.block(block);
      outputs.push(output);
      if (options.update !== true) run.compare(block, output);
      await audience.onParagraph?.(output);
    }
    return { outputs, failure: null };
  } catch (error) {
    if (error instanceof ScenarioFailure || error instanceof ScenarioScriptError) {
      return { outputs, failure: error };
    }
    throw error;
  } finally {
    if (options.keepsEnv !== true) await env.close();
  }
}

/** Shows the audience the real names of the nodes. */
function withNodeNames(
  audience: ScenarioCallbacks,
  cast: Cast,
  env: ScenarioEnvironment,
): ScenarioCallbacks {
  return {
    ...audience,
    onSentence: (sentence) => audience.onSentence?.(cast.toNodes(sentence)),
    onOutput: (lines) => audience.onOutput?.(cast.toNodes(lines)),
    onParagraph: (lines) => audience.onParagraph?.(cast.toNodes(lines)),
    onEnv: () => audience.onEnv?.(env),
  };
}

const START_TIMEOUT_MS = 15_000;

/** Executes the `cluster` statement. `literal`: the node ids that the output may use. */
export async function beginScenario(
  env: ScenarioEnvironment,
  leader: string | null,
  literal: ReadonlySet<string>,
): Promise<{ readonly interpreter: ScenarioInterpreter; readonly context: ScenarioContext }> {
  await env.poll();
  const ids = () => env.driver.status().nodes.map(({ id }) => id);
  const first = leader === null ? null : ids().find((id) => id === leader);
  if (first === undefined) throw new Error(`there is no node ${leader}`);
  const interpreter = new ScenarioInterpreter(env);
  await interpreter.prepare(first, START_TIMEOUT_MS);
  const context = new ScenarioContext(env, new ScenarioNames(ids, literal));
  interpreter.enter(context);
  return { interpreter, context };
}

class ScenarioRun {
  readonly #script: ScenarioScript;
  readonly #env: ScenarioEnvironment;
  readonly #audience: ScenarioCallbacks;
  #interpreter: ScenarioInterpreter | null = null;
  #context: ScenarioContext | null = null;

  constructor(script: ScenarioScript, env: ScenarioEnvironment, audience: ScenarioCallbacks) {
    this.#script = script;
    this.#env = env;
    this.#audience = audience;
  }

  async block({ sentences }: ScenarioBlock): Promise<readonly string[]> {
    const output: string[] = [];
    for (const sentence of sentences) {
      await this.#audience.onSentence?.(sentence);
      const lines = await this.#execute(sentence);
      if (lines.length > 0) await this.#audience.onOutput?.(lines);
      output.push(...lines);
    }
    return output;
  }

  compare({ expected, line }: ScenarioBlock, output: readonly string[]): void {
    const wanted = expected ?? [];
    const isSame = (each: string, at: number): boolean =>
      matchesExpectedLine(each, output[at] ?? '');
    if (wanted.length === output.length && wanted.every(isSame)) return;

    const seen = [
      ...wanted.map((each) => `expected  ${each}`),
      ...output.map((each) => `actual    ${each}`),
    ];

    throw this.#failure(line, 'the output differs from the expected output', seen);
  }

  #failure(line: number, problem: string, seen: readonly string[]): ScenarioFailure {
    const cause = isRunOfOtherRelease(this.#script) ? [OTHER_TIMING] : [];
    return new ScenarioFailure(this.#script.file, line, problem, [...seen, ...cause]);
  }

  async #execute({ statement, line, text }: ScenarioLine): Promise<readonly string[]> {
    const { file } = this.#script;
    try {
      if (statement.type === 'say') return [];
      if (statement.type === 'cluster') return await this.#begin(statement.leader);
      if (this.#interpreter === null) {
        throw new ScenarioScriptError(file, line, 'a scenario begins with its cluster');
      }
      const { lines, problem } = await this.#interpreter.play(statement);
      if (problem !== null) {
        throw this.#failure(line, `${text}: ${problem}`, await this.#withRoles(lines));
      }
      return lines;
    } catch (error) {
      if (error instanceof ScenarioFailure || error instanceof ScenarioScriptError) throw error;
      if (error instanceof InvariantViolation) {
        throw new ScenarioFailure(file, line, 'an invariant was violated', [error.message]);
      }
      // The line was right in the release that has saved it.
      if (error instanceof UsageError && isRunOfOtherRelease(this.#script)) {
        throw this.#failure(line, `${text}: ${error.message}`, []);
      }
      ScenarioScriptError.within(file, line, () => {
        throw error;
      });
      throw error;
    }
  }

  async #begin(leader: string | null): Promise<readonly string[]> {
    const { interpreter, context } = await beginScenario(
      this.#env,
      leader,
      literalNames(this.#script),
    );
    this.#interpreter = interpreter;
    this.#context = context;
    this.#audience.onEnv?.(this.#env);
    return [];
  }

  async #withRoles(lines: readonly string[]): Promise<readonly string[]> {
    if (this.#context === null) return lines;
    await this.#env.poll();
    return [...lines, ...describeRoles(this.#context, 'all')];
  }
}

/**
 * The node ids, such as `n3`, in all statements except `say`. The output calls these nodes by their
 * ids.
 */
function literalNames({ blocks }: ScenarioScript): ReadonlySet<string> {
  const statements = blocks
    .flatMap(({ sentences }) => sentences)
    .filter(({ statement }) => statement.type !== 'say');
  return new Set(statements.flatMap(({ text }) => text.match(/\bn\d\b/g) ?? []));
}
