import { EventEmitter } from 'node:events';
import { describe, expect, it } from 'vitest';
import { createNodeLogger } from '../../../../src/store/node/log/node-log.ts';

const systemError = (code: string): Error => Object.assign(new Error(`${code}: write`), { code });

/** As standard error on a file: each write succeeds or fails for itself. */
class FakeOutput extends EventEmitter {
  text = '';
  failure: Error | null = null;

  write(text: string, done: (error?: Error | null) => void): boolean {
    if (this.failure === null) this.text += text;
    else this.emit('error', this.failure);
    done(this.failure);
    return true;
  }

  get messages(): readonly unknown[] {
    return this.text
      .split('\n')
      .filter((line) => line !== '')
      .map((line) => JSON.parse(line))
      .map(({ message, lines }) => [message, lines]);
  }
}

describe('the log of a node', () => {
  it('costs a node lines at most: never the process, whatever its output says', () => {
    const output = new FakeOutput();
    const log = createNodeLogger('n1', output);
    // An error event without a listener throws, and that is the end of a process.
    for (const code of ['ENOSPC', 'EPIPE', 'EIO']) {
      output.failure = systemError(code);
      expect(() => log('info', 'lost')).not.toThrow();
    }
  });

  it('tells how many lines were lost as soon as it can be written again', () => {
    const output = new FakeOutput();
    const log = createNodeLogger('n1', output);
    log('info', 'first');
    output.failure = systemError('ENOSPC');
    for (let i = 0; i < 3; i += 1) log('info', 'lost');
    output.failure = null;
    log('info', 'second');
    log('info', 'third');
    expect(output.messages).toEqual([
      ['first', undefined],
      ['lines of this log could not be written', 3],
      ['second', undefined],
      ['third', undefined],
    ]);
  });
});
