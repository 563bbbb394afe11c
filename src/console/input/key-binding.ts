import type { ClusterDriverCapability } from '../../ops/cluster/driver.ts';
import type { ConsoleViewId } from '../state/screen.ts';
import type { ConsoleAction } from './console-action.ts';

export interface KeyBinding {
  readonly action: ConsoleAction;
  /** The keys that run the action, named as `keyPressName` returns them; hints show the first one. */
  readonly keys: readonly string[];
  /** Description of the key in the footer, in one or two words; null hides the key there. */
  readonly hint: string | null;
  /** Description of the key for the help and the documentation, in one sentence. */
  readonly summary: string;
  /** Views of the console in which the key works; null: all views. */
  readonly views: readonly ConsoleViewId[] | null;
  readonly needs?: ClusterDriverCapability;
  /** The action is newer than some stored preferences: it gives its keys up if those have chosen them for another action. */
  readonly yields?: true;
}
