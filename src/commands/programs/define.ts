/**
 * How a command with a process of its own is described, and the flags that several of them share.
 */

import {
  type CommandDefinition,
  type CommandParamSpec,
  type CommandSpec,
  defineCommand,
  THEME_NAMES,
} from '../command.ts';
import { type Flags, type FlagValues, flag } from '../flag.ts';

export const SCREEN_FLAGS = {
  ascii: flag.switch('draw with ASCII characters only'),
  theme: flag.choice('colours', THEME_NAMES),
};
export const CONSOLE_FLAGS = {
  ...SCREEN_FLAGS,
  screenReader: flag.switch('print sentences and a prompt instead of drawing a screen'),
  plain: flag.switch('without a terminal: events as text instead of JSON lines'),
};
export type ConsoleFlags = FlagValues<typeof CONSOLE_FLAGS>;

export type ProgramSpec<Name, F> = Omit<CommandSpec, 'name' | 'flags'> & {
  readonly name: Name;
  readonly flags: F;
};

export function program<Name extends string, F extends Flags = Record<never, never>>(
  name: Name,
  definition: Omit<CommandDefinition<NoInfer<F>>, 'name' | 'flags'> & { readonly flags?: F },
): NoInfer<ProgramSpec<Name, F>> {
  return defineCommand<F>({
    name,
    surfaces: ['argv'],
    cluster: 'none',
    ...definition,
  }) as ProgramSpec<Name, F>;
}

/**
 * `usage` is `<required>`, `[optional]` or `[several...]`. A parameter called `file` or `folder` is
 * completed as a path.
 */
export function param(usage: string, summary: string): CommandParamSpec {
  const name = usage.replace(/\W/g, '');
  const kind = name === 'file' || name === 'folder' ? 'file' : 'text';
  return { name, kind, summary, required: usage.startsWith('<'), rest: usage.includes('...') };
}
