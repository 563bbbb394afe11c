/** Types the tutorial's commands at a terminal, as its reader does. */
import { it } from 'vitest';
import { TUTORIAL_PAGE } from '../docs/pages.ts';
import { freshHome } from '../process/in-home.ts';
import { expectExamples } from '../process/run-examples.ts';

const home = freshHome();

it('prints what the tutorial shows', () => expectExamples(TUTORIAL_PAGE, home.path));
