import { spawnSync } from 'node:child_process';
import { POSIX_SHELL } from '../base/platform.ts';
import type { CliCommandInvocation } from '../commands/terminal/io.ts';

/**
 * Leaves the alternate screen, shows the cursor, and ends colours, mouse reports and bracketed
 * paste.
 */
const RESTORE =
  '\x1b[?1049l\x1b[?25h\x1b[0m\x1b[?1000l\x1b[?1002l\x1b[?1003l\x1b[?1006l\x1b[?2004l\x1b[?2026l\x1b[?7h\x1b>\r\n';

export async function runResetTerminalCommand({ io }: CliCommandInvocation): Promise<number> {
  if (io.out.isTTY === true) io.out.write(RESTORE);
  if (io.input.isTTY === true && POSIX_SHELL !== null) {
    spawnSync('stty', ['sane'], { stdio: 'inherit' });
  }
  return 0;
}
