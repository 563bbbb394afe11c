/** The findings of a fake cluster, with each remedy as it is printed at a prompt. */
import type { ClusterAudit } from '../../src/cluster/audit-report.ts';
import type { ClusterEvent, ClusterStatus } from '../../src/cluster/driver.ts';
import { COMMAND_REGISTRY } from '../../src/commands/registry.ts';
import { formatRemedy } from '../../src/commands/remedy.ts';
import { listFindings } from '../../src/explain/findings.ts';
import { FAKE_NOW } from './fake-picture.ts';

export const examine = (
  status: ClusterStatus,
  events: readonly ClusterEvent[] = [],
  audit?: ClusterAudit,
) =>
  listFindings({ status, events, audit, wall: FAKE_NOW, now: 0 }).map((finding) => ({
    ...finding,
    fix: formatRemedy(finding.remedy, { commands: COMMAND_REGISTRY, status }),
  }));
