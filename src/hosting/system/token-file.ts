import { ClusterError } from '../../base/cluster-error.ts';
import { quoteForPosixShell } from '../../base/text/quote.ts';
import { parseFirstAccessToken } from '../../store/node/config/access-tokens.ts';
import { readSecretFile } from '../../store/node/config/secret-file.ts';

/**
 * Returns the first token of a file that a node would accept. The node may run as another user, so
 * any owner will do.
 */
export function readTokenFile(path: string): string {
  const { text, problem } = readSecretFile(path, { anyOwner: true });
  if (problem === 'open-to-others') {
    throw new ClusterError(
      `${path} is open to other users. Fix it with: chmod 600 ${quoteForPosixShell(path)}`,
    );
  }
  if (problem !== null) throw new ClusterError(problem);
  const token = parseFirstAccessToken(text ?? '');
  if (token === '') throw new ClusterError(`There is no token in ${path}.`);
  return token;
}
