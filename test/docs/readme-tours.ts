import type { TourStep } from './examples.ts';

/**
 * The keys of the README's tours, with the texts that they must bring onto the screen. The README
 * says those in its own words.
 */
export const README_TOURS: readonly (readonly TourStep[])[] = [
  [
    { inputs: ['npx raftkv-tui start 5'], texts: ['5/5 up', 'leads'] },
    { inputs: [':put color red', 'Enter'], texts: ['color=red', 'J its journey'] },
    { inputs: ['J'], texts: ['▲ committed', '3 of 5'] },
    { inputs: ['Esc'], texts: [': command'] },
    { inputs: [':kill leader', 'Enter'], texts: ['4/5 up', 'leads', 'killed n'] },
    { inputs: ['P'], texts: ['STEP 1 OF'] },
    { inputs: ['Esc'], texts: ['LIVE'] },
    { inputs: ['m'], texts: ['WHAT HAPPENED'] },
    { inputs: ['Esc'], texts: ['● LEADER'] },
    { inputs: ['u'], texts: ['5/5 up'] },
    { inputs: ['f'], texts: ['partition'] },
    { inputs: ['m'], texts: ['╳╳╳'] },
    { inputs: ['H'], texts: ['healed partition'] },
    { inputs: ['q'], texts: ['y/N'] },
  ],
  [
    { inputs: ['npx raftkv-tui learn'], texts: ['first-election'] },
    { inputs: ['npx raftkv-tui learn skip-list'], texts: ['LESSON The skip list'] },
    { inputs: ['npx raftkv-tui debug try-figure-8'], texts: ['GOAL 1 OF 4'] },
  ],
];
