/** The name under which a client is listed, and by which a fault selects it. */

/** A client's own name, percent-encoded. */
export const CLIENT_NAME_HEADER = 'x-raftkv-client';
/**
 * The program's own connections send the admin token in this header. They are not listed, and no
 * fault affects them.
 */
export const OPERATOR_HEADER = 'x-raftkv-operator';
/**
 * The life of the cluster that a client expects. With NO_LIFE, the client asks for the notification
 * `node.life`.
 */
export const LIFE_HEADER = 'x-raftkv-life';
export const NO_LIFE = 'none';

/** The names of tokens, and those that clients give themselves. */
export const CLIENT_NAME = /^[\p{L}\p{N}][\p{L}\p{N} ._@-]{0,63}$/u;

/** For a port that needs no login. */
export const ANONYMOUS = 'anonymous';

/**
 * A client may name itself only if its login has no name: a token without one is called after its
 * role.
 */
export function nameClient(
  login: { readonly role: string; readonly name: string },
  header: unknown,
): string {
  if (typeof header !== 'string' || (login.name !== login.role && login.name !== ANONYMOUS)) {
    return login.name;
  }
  try {
    const name = decodeURIComponent(header);
    return CLIENT_NAME.test(name) ? name : login.name;
  } catch {
    return login.name;
  }
}
