/** gRPC's health service, which Kubernetes' gRPC probes call. As in etcd, it needs no login, and says SERVING without a quorum. */
import * as grpc from '@grpc/grpc-js';

/** A request has only the name of a service. etcd knows just the empty name, and that request has no bytes or an empty field. */
const isForServer = (request: Buffer): boolean => request.length === 0 || request.equals(Buffer.of(0x0a, 0));
/** Responses, whose only field is the status. */
const SERVING = Buffer.of(0x08, 1);
const SERVICE_UNKNOWN = Buffer.of(0x08, 3);

export function addHealthService(server: grpc.Server): void {
  const same = (bytes: Buffer): Buffer => bytes;
  const check: grpc.handleUnaryCall<Buffer, Buffer> = ({ request }, done) =>
    isForServer(request) ? done(null, SERVING) : done({ code: grpc.status.NOT_FOUND, details: 'unknown service' });
  // The status never changes, so the stream stays open without another message.
  const watch: grpc.handleServerStreamingCall<Buffer, Buffer> = (call) => {
    call.write(isForServer(call.request) ? SERVING : SERVICE_UNKNOWN);
  };
  server.register('/grpc.health.v1.Health/Check', check, same, same, 'unary');
  server.register('/grpc.health.v1.Health/Watch', watch, same, same, 'serverStream');
}
