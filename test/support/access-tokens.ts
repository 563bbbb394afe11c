/** One access token for each role, from the texts of the tokens. */
export const accessTokens = (tokens: {
  readonly client: string;
  readonly admin: string;
  readonly peer: string;
}) =>
  (['client', 'admin', 'peer'] as const).map((role) => ({ role, token: tokens[role], name: role }));
