import type { LoggedError } from '../../replica/status.ts';
import type { NodeLogger } from '../log/node-log.ts';

export const REPAIRING = 'repairing: no vote until the lost entries are restored';
export const REPAIRED = 'repaired: the log is complete again';

const MAX_LINES = 3;
const MAX_LENGTH = 500;

/**
 * Keeps the last lines of a node's log that tell of trouble, one for each message, so that `doctor`
 * can show them.
 */
export class RecentErrors {
  readonly #lines = new Map<
    string,
    { readonly at: number; readonly entry: Parameters<NodeLogger> }
  >();

  /** Returns a logger that also writes to `log`. */
  observe(log: NodeLogger): NodeLogger {
    return (...entry) => {
      const [level, message] = entry;
      // The end of a repair takes the place of its start.
      const isRepaired = message === REPAIRED && this.#lines.delete(REPAIRING);
      if (level !== 'info' || isRepaired || message === 'handshake refused') {
        this.#lines.delete(message);
        this.#lines.set(message, { at: performance.now(), entry });
        if (this.#lines.size > MAX_LINES) {
          this.#lines.delete(this.#lines.keys().next().value ?? message);
        }
      }
      log(...entry);
    };
  }

  /** Oldest first. */
  list(): LoggedError[] {
    return [...this.#lines.values()].map(({ at, entry: [, message, detail = {}] }) => {
      const fields = Object.entries(detail).map(
        ([name, value]) => `${name}: ${typeof value === 'string' ? value : JSON.stringify(value)}`,
      );
      const text = fields.length === 0 ? message : `${message} (${fields.join(', ')})`;
      const { peer } = detail;
      return {
        agoMs: Math.round(performance.now() - at),
        text: text.slice(0, MAX_LENGTH),
        ...(typeof peer === 'string' && { peer }),
      };
    });
  }
}
