/**
 * The view of the checks on a real cluster: green while all is well, red when one node's store
 * differs.
 */
import { describe, expect, it, onTestFinished } from 'vitest';
import { embeddedCluster } from '../process/embedded-cluster.ts';
import { moveToProcess } from '../process/embedded-nodes.ts';
import { runCommand } from '../process/run-command.ts';
import { PtyScreen } from '../support/pty-screen.ts';
import { startRotten } from '../support/rotten-node.ts';

const line = (text: string, part: string): string =>
  text.split('\n').find((each) => each.includes(part)) ?? '';

describe('the view of the checks', () => {
  it('shows which invariant a damaged store violates, and restores the terminal on SIGHUP', async () => {
    const cluster = await embeddedCluster();
    const client = await cluster.client();
    await client.put('first', '1');
    await moveToProcess(cluster, 'n3', startRotten);
    const screen = new PtyScreen(['attach'], cluster.home, 120, 40);
    onTestFinished(() => screen.close());
    await screen.until((text) => text.includes('3/3 up') && text.includes('All nodes follow'));
    await client.put('second', '2');
    await screen.press('9', (text) => line(text, 'state machine safety').includes('✓'));

    // The rotten node applies another value than its peers: same index, another state.
    await client.put('canary', '3');
    await screen.until((text) => line(text, 'state machine safety').includes('✗'));
    const red = await screen.until((text) => text.includes('INVARIANT VIOLATED'));
    expect(line(red, 'state machine safety')).toContain('the same applied index is the same state');
    expect(line(red, 'election safety')).toContain('✓');
    await screen.press('5', (text) => text.includes('state-machine-safety is broken'));
    await screen.press('9', (text) => text.includes('OPERATIONS OF THIS CONSOLE'));

    // The nodes find the difference by themselves, which may be later than the console.
    await screen.until((text) => text.includes('2/3 up'));
    // The violation stays on the screen after the node is repaired.
    expect(
      await runCommand(['refill', 'n3', '--yes'], { RAFTKV_HOME: cluster.home }),
    ).toMatchObject({ exit: 0 });

    await screen.until(
      (text) => text.includes('3/3 up') && text.includes('✗ state machine safety'),
    );

    process.kill(screen.pid, 'SIGHUP');
    expect(await screen.exited).toBe(129);
    await screen.until(() => !screen.alternate);
  });
});
