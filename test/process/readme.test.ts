import { it } from 'vitest';
import { freshHome } from './in-home.ts';
import { expectExamples } from './run-examples.ts';

const home = freshHome();

it("runs the README's examples, in order", () => expectExamples('README.md', home.path));
