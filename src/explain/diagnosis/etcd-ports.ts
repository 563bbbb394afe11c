/**
 * Reports the ports of etcd's API that `doctor` could not reach. It is a warning, since a firewall
 * may be meant to do that.
 */
import { joinWithConjunction as list } from '../../base/text/wording.ts';
import type { ClusterAudit } from '../../cluster/audit-report.ts';
import { byHand, type Finding } from '../finding.ts';

export function findBlockedEtcdPorts(audit: ClusterAudit | undefined): readonly Finding[] {
  const blocked = audit?.blockedEtcdPorts ?? [];
  if (blocked.length === 0) return [];

  const nodes = blocked.map(({ id }) => id);
  const step = byHand('open that port in the firewall, or correct etcdApi.url in node.json');
  return [
    {
      kind: 'etcd-port',
      severity: 'warn',
      nodes,
      text: `This machine cannot reach etcd's API on ${list(nodes)}.`,
      evidence: blocked.map(
        ({ id, reason, url }) =>
          `${id} accepts connections on its own port, but not at ${url}: ${reason}.`,
      ),
      remedy: [{ ...step, when: "if etcd's clients cannot connect from their machines either" }],
    },
  ];
}
