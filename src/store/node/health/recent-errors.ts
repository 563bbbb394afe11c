import type { LoggedError } from '../../../protocol/status/status.ts';
import type { NodeLogger } from '../log/node-log.ts';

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
      const [level, message, , kind] = entry;
      const key = kind ?? message;
      // The end of a repair takes the place of its start.
      const isRepaired = kind === 'repaired' && this.#lines.delete('repairing');
      if (level !== 'info' || isRepaired || kind === 'handshake-refused') {
        this.#lines.delete(key);
        this.#lines.set(key, { at: performance.now(), entry });
        if (this.#lines.size > MAX_LINES) {
          this.#lines.delete(this.#lines.keys().next().value ?? key);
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
