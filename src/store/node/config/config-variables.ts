/** Replaces `${NAME}` in the texts of node.json with the environment variable of that name. */

const VARIABLE = /\$\{([A-Za-z_]\w*)\}/g;

export interface ExpandedConfig {
  readonly value: unknown;
  /** Names the variables that are missing; null if there are none. */
  readonly problem: string | null;
}

/**
 * An empty variable counts as missing, since it would turn `${STATE}/data` into another folder
 * without a word.
 */
export function expandVariables(
  config: unknown,
  env: NodeJS.ProcessEnv = process.env,
): ExpandedConfig {
  const missing = new Set<string>();
  const lookUp = (_: string, name: string): string => {
    const found = Object.hasOwn(env, name) ? (env[name] ?? '') : '';
    if (found === '') missing.add(name);
    return found;
  };

  const value: unknown = JSON.parse(JSON.stringify(config), (key, each: unknown) => {
    if (typeof each !== 'string') return each;
    const text = each.replace(VARIABLE, lookUp);
    return key === 'port' && text !== each && /^\d+$/.test(text) ? Number(text) : text;
  });

  const problem =
    missing.size === 0
      ? null
      : `these environment variables are not set or empty: ${[...missing].join(', ')}`;

  return { value, problem };
}
