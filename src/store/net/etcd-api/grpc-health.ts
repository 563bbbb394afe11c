/**
 * gRPC's health service, which Kubernetes' gRPC probes call. As in etcd, it needs no login, and
 * says SERVING without a quorum.
 */
import type { EtcdConnection } from './connection.ts';
import { CODES } from './errors.ts';
import type { GrpcCall } from './grpc-call.ts';

/**
 * A request has only the name of a service. etcd knows just the empty name, and that request has no
 * bytes or an empty field.
 */
const isForServer = (request: Buffer): boolean =>
  request.length === 0 || request.equals(Buffer.of(0x0a, 0));
/** Responses, whose only field is the status. */
const SERVING = Buffer.of(0x08, 1);
const SERVICE_UNKNOWN = Buffer.of(0x08, 3);
const MAX_REQUEST_BYTES = 1_024;

export async function checkHealth(call: GrpcCall): Promise<void> {
  if (!isForServer(await call.readOne(MAX_REQUEST_BYTES))) {
    return call.end({ code: CODES.notFound, message: 'unknown service' });
  }
  call.send([SERVING]);
  call.end();
}

/** The status never changes, so the stream stays open without another message. */
export async function watchHealth(call: GrpcCall, connection: EtcdConnection): Promise<void> {
  call.send([isForServer(await call.readOne(MAX_REQUEST_BYTES)) ? SERVING : SERVICE_UNKNOWN]);
  if (!call.isOpen) return;
  connection.healthWatches += 1;
  call.stream.once('close', () => {
    connection.healthWatches -= 1;
  });
}
