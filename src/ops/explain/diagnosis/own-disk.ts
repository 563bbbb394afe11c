/** Adds what `doctor` sees on the machine of a node to the finding that this node is down. */
import { formatByteSize } from '../../../base/text/byte-size.ts';
import type { ClusterStatus, OwnDisk } from '../../cluster/driver.ts';
import type { Finding } from '../finding.ts';
import { MIN_INODES } from './machines.ts';
import { onMachines } from './remedies.ts';

/** Small files can still fail with a few blocks left. */
const MIN_FREE_BYTES = 2 ** 20;

export function addOwnDisk(cluster: ClusterStatus, finding: Finding, disk: OwnDisk | undefined): Finding {
  if (disk === undefined || !finding.nodes.includes(disk.id) || !['node-down', 'unknown'].includes(finding.kind)) return finding;
  const problems = listDiskProblems(disk);
  return {
    ...finding,
    evidence: [...problems.map(([evidence]) => evidence), ...finding.evidence],
    remedy: [...problems.map(([, step]) => onMachines(cluster, [disk.id], step)), ...finding.remedy],
  };
}

function listDiskProblems({ dir, freeBytes, freeInodes, isReadOnly }: OwnDisk): readonly (readonly [string, string])[] {
  const problems: [evidence: string, step: string][] = [];
  if (isReadOnly) problems.push([`${dir} is on a read-only file system.`, `make the file system of ${dir} writable`]);
  if (freeBytes < MIN_FREE_BYTES)
    problems.push([
      `The disk of ${dir} is full: ${formatByteSize(freeBytes)} are free.`,
      'free space on that disk, or enlarge it',
    ]);
  if (freeInodes !== undefined && freeInodes < MIN_INODES)
    problems.push([
      `The disk of ${dir} has ${freeInodes === 0 ? 'no' : 'almost no'} free inodes.`,
      'delete files of other programs from that disk; df -i shows its inodes',
    ]);
  return problems;
}
