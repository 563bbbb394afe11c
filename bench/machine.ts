import { cpus, totalmem } from 'node:os';
import { etcdVersion } from './etcd/etcd-cluster.ts';

export function describeMachine(): string {
  const memory = `${Math.round(totalmem() / 2 ** 30)} GiB`;
  return `${cpus().length} cores (${cpus()[0]?.model ?? 'unknown'}), ${memory}, Node ${process.version}, etcd ${etcdVersion()}.`;
}
