/** Commands for the user's preferences, shell and terminal, and for the program's own files. */

import { param, program } from './define.ts';

export const COMPLETION_SHELLS = ['bash', 'zsh', 'fish'] as const;

export const SETUP_PROGRAMS = [
  program('config', {
    params: [
      param('[action]', 'get, set, unset, path or keys (default: show all)'),
      param('[name]', 'the setting'),
      param('[value]', 'its value'),
    ],
    group: 'this program',
    summary: 'Show or change preferences.',
    examples: [
      'config',
      'config theme mono',
      'config set cluster demo',
      'config read-only prod',
      'config unset theme',
      'config keys.undo z,Ctrl-X',
      'config keys',
    ],
    effect: 'reads',
  }),
  program('completion', {
    params: [{ ...param('<shell>', 'bash, zsh or fish'), choices: COMPLETION_SHELLS }],
    group: 'this program',
    summary:
      'Print a script that completes commands, flags, clusters, nodes and lessons in your shell.',
    examples: [
      'completion bash >> ~/.bashrc',
      'completion zsh >> ~/.zshrc',
      'completion fish > ~/.config/fish/completions/raftkv-tui.fish',
    ],
    effect: 'reads',
  }),
  program('complete-line', {
    params: [param('<line>', 'the command line up to the cursor')],
    group: 'this program',
    summary: 'Print the words that complete a command line. The scripts of `completion` call it.',
    examples: ["complete-line -- 'raftkv-tui fault k'"],
    isHidden: true,
    effect: 'reads',
  }),
  program('unpack', {
    params: [param('[folder]', 'a folder that does not exist yet (default: raftkv-tui-VERSION)')],
    group: 'this program',
    summary:
      "Write this program's files into a new folder: the manual, the licences, the examples, the Dockerfile and the client.",
    examples: ['unpack', 'unpack raftkv-package'],
    effect: 'reads',
  }),
  program('install-step', {
    params: [param('<step>', 'the name of the step'), param('[argument...]', 'its arguments')],
    group: 'this program',
    summary: 'Run a step of install.sh.',
    examples: ['install-step identity node.json'],
    isHidden: true,
    effect: 'reads',
  }),
  program('reset', {
    group: 'this program',
    summary: 'Restore the terminal after a crash of the console.',
    examples: ['reset'],
    effect: 'reads',
  }),
] as const;
