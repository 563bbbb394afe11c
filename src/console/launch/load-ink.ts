/**
 * Must resolve before a module that imports Ink or React is loaded. In the bundle, a function of
 * cli/script-bundle.ts takes its place.
 */
export const loadInk = (): Promise<unknown> => import('../terminal/ink.ts');
