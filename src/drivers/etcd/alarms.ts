/** Reads the alarms of an etcd cluster. An alarm outlives the member that raised it. */

import type { EtcdAlarm, EtcdMemberAlarm } from '../../cluster/driver.ts';
import type { StatusResponse } from '../../protocol/etcd/generated/messages.ts';
import type { EtcdCaller } from './caller.ts';
import { toHex } from './transport/transport.ts';

const TYPES: Readonly<Record<string, EtcdMemberAlarm>> = {
  NOSPACE: 'no-space',
  CORRUPT: 'corrupt',
};

function alarmOf(member: number | bigint, type: string | number): readonly EtcdAlarm[] {
  const alarm = TYPES[type];
  return alarm === undefined ? [] : [{ memberId: toHex(member), alarm }];
}

/**
 * A status lists each alarm among its errors, as `memberID:1 alarm:NOSPACE`, and leaves out an id
 * of 0.
 */
export function alarmsInStatus({ errors }: Pick<StatusResponse, 'errors'>): readonly EtcdAlarm[] {
  return errors.flatMap((text) => {
    const [, member = '0', type = ''] =
      /(?:memberID:\s*(\d+)\s+)?alarm:\s*([A-Z]+)/.exec(text) ?? [];
    return alarmOf(BigInt(member), type);
  });
}

export async function listAlarms(
  caller: EtcdCaller,
  deadlineMs: number,
): Promise<readonly EtcdAlarm[]> {
  const { alarms } = await caller.call(
    'Alarm',
    { action: 'GET' },
    { deadlineMs, needsLeader: true },
  );
  return alarms.flatMap(({ memberID, alarm }) => alarmOf(memberID, alarm));
}
