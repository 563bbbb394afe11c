/**
 * The process that removes a test's home when its standard input closes: the test runner has ended
 * without doing so.
 */
import { text } from 'node:stream/consumers';
import { GUARD_RELEASE } from '../../hosting/local/processes/guard-messages.ts';

for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => {});
const [home] = process.argv.slice(2);
const message = await text(process.stdin).catch(() => '');
if (home !== undefined && !message.includes(GUARD_RELEASE)) {
  await (await import('./test-home.ts')).removeTestHome(home);
}
