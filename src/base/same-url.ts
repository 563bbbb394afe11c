export function sameUrl(one: string, other: string): boolean {
  if (one === other) return URL.canParse(one);
  return URL.canParse(one) && URL.canParse(other) && new URL(one).href === new URL(other).href;
}
