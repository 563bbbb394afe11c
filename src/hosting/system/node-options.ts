/**
 * Adapts NODE_OPTIONS for the processes that this program starts, which run in other folders than
 * the user's project.
 */

/** One word as Node splits the variable: spaces separate words, except inside double quotes. */
const WORD = String.raw`(?:"(?:\\.|[^"\\])*"|[^ "])+`;
const LOADER_OR_WORD = new RegExp(
  `(?:--import|--require|-r|--(?:experimental[-_])?loader)(?:=| +)(${WORD})|${WORD}`,
  'g',
);
const PATH_OR_URL = /^"?(?:\/|[a-z]+:|[A-Z]:)/;

/**
 * Drops the loaders that Node would look up from the working directory: packages and relative
 * paths.
 */
export function withoutProjectLoaders(nodeOptions: string): string {
  return [...nodeOptions.matchAll(LOADER_OR_WORD)]
    .filter(([, loader]) => loader === undefined || PATH_OR_URL.test(loader))
    .map(([option]) => option)
    .join(' ');
}

/** The absolute paths and URLs that `--import` names, without their quotes. */
export function listImportedModules(nodeOptions: string): readonly string[] {
  return [...nodeOptions.matchAll(LOADER_OR_WORD)]
    .flatMap(([option, loader = '']) =>
      option.startsWith('--import') && PATH_OR_URL.test(loader) ? [loader] : [],
    )
    .map((word) =>
      word.replace(/"((?:\\.|[^"\\])*)"/g, (_, quoted: string) => quoted.replace(/\\(.)/g, '$1')),
    );
}
