/**
 * Reuses the results of the latest calls. The console draws many frames of the same text, and work
 * on a large text must happen only once.
 */
export function keepRecentResults<Args extends readonly unknown[], Result>(
  count: number,
  compute: (...args: Args) => Result,
): (...args: Args) => Result {
  let recent: readonly { readonly args: Args; readonly result: Result }[] = [];

  return (...args) => {
    const known = recent.find((each) => each.args.every((arg, i) => arg === args[i]));
    const result = known === undefined ? compute(...args) : known.result;
    recent = [{ args, result }, ...recent.filter((each) => each !== known)].slice(0, count);
    return result;
  };
}
