/**
 * Finds out what answers at the address of a node to which connections fail. The probe sends one
 * plain HTTP request without any token, so it can accept every certificate.
 */
import { connect as connectTcp, isIP, type Socket } from 'node:net';
import type { PeerCertificate } from 'node:tls';
import type { AddressAnswer } from '../status/status.ts';
import { lookup } from './real-lookup.ts';

const TIMEOUT_MS = 1_500;
const MAX_REPLY_LENGTH = 2_048;
const MAX_QUOTE_LENGTH = 80;
const REQUEST = 'GET / HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n';
/** Every release answers that request with these words. */
const NODE_REPLY = /^HTTP\/1\.1 426 .*this port speaks JSON-RPC/s;

interface Exchange {
  readonly isAccepted: boolean;
  /** Whether the other end has closed the connection before the timeout. */
  readonly isClosed: boolean;
  readonly certificate: PeerCertificate | null;
  readonly reply: string;
}

/**
 * Resolves with null if the attempt was refused or aborted, or the name is unknown. Never rejects.
 */
export async function probeAddress(
  url: string,
  signal: AbortSignal,
): Promise<AddressAnswer | null> {
  const address = URL.parse(url);
  if (address === null) return null;

  // Either end may be wrong about TLS.
  const [secure, plain] = await Promise.all([
    exchange(address, true, signal),
    exchange(address, false, signal),
  ]);
  if (signal.aborted) return null;
  if (secure.certificate !== null) {
    return {
      ...describeReply(secure, `, with ${describeCertificate(secure.certificate)}`),
      certificate: summarize(secure.certificate),
    };
  }
  if (plain.reply !== '') {
    return describeReply(plain, address.protocol === 'wss:' ? ', without TLS' : '');
  }
  if (!plain.isAccepted) {
    return plain.isClosed
      ? null
      : { kind: 'nothing', text: 'nothing accepts or refuses a TCP connection' };
  }

  // Every TLS server closes the plain connection. That request fits into a small packet, which a
  // handshake does not.
  if (plain.isClosed && secure.isAccepted && !secure.isClosed) {
    return {
      kind: 'closed',
      text: 'a program reacts to a short request, but the TLS handshake stalls, as when large packets are lost (check the MTU)',
    };
  }
  if (plain.isClosed) {
    return {
      kind: 'closed',
      text: 'a program accepts connections, and closes them without an answer',
    };
  }

  return { kind: 'mute', text: 'a program accepts connections, but does not respond' };
}

function describeReply({ isClosed, reply }: Exchange, security: string): AddressAnswer {
  if (NODE_REPLY.test(reply)) {
    return { kind: 'node', text: `a node of raftkv-tui answers${security}` };
  }
  if (reply === '') {
    return {
      kind: isClosed ? 'closed' : 'mute',
      text: `a program speaks TLS, but does not respond to HTTP${security}`,
    };
  }

  const [firstLine = ''] = reply.split(/\r?\n/);
  if (!firstLine.startsWith('HTTP/')) {
    return {
      kind: 'other-program',
      text: `a program that is not a node answers ${quote(firstLine)}${security}`,
    };
  }

  const server = /^server: *(.+)$/im.exec(reply)?.[1];
  const name = server === undefined ? '' : ` (${quote(server)})`;
  return {
    kind: 'other-program',
    text: `an HTTP server${name} that is not a node answers ${quote(firstLine)}${security}`,
  };
}

function summarize({
  subjectaltname = '',
  valid_from,
  valid_to,
}: PeerCertificate): AddressAnswer['certificate'] {
  const names = subjectaltname
    .slice(0, MAX_REPLY_LENGTH)
    .split(', ')
    .flatMap((name) => /^DNS:(.+)/.exec(name)?.[1] ?? []);
  return { names, startsAt: Date.parse(valid_from) || 0, endsAt: Date.parse(valid_to) || 0 };
}

function describeCertificate({ issuer, subject, valid_to }: PeerCertificate): string {
  const until = new Date(valid_to);
  const validity = Number.isNaN(until.getTime())
    ? ''
    : `, valid until ${until.toISOString().slice(0, 10)}`;
  return `a certificate for ${quote(String(subject?.CN ?? ''))} from ${quote(String(issuer?.CN ?? ''))}${validity}`;
}

const quote = (text: string): string =>
  `"${text
    .trim()
    .slice(0, MAX_QUOTE_LENGTH)
    .replace(/[^ -~]/g, '?')}"`;

function exchange(
  { hostname, port, protocol }: URL,
  usesTls: boolean,
  signal: AbortSignal,
): Promise<Exchange> {
  const host = hostname.replace(/^\[|\]$/g, '');
  const target = { lookup, host, port: Number(port) || (protocol === 'wss:' ? 443 : 80) };
  const name = isIP(host) === 0 && { servername: host };
  const secured = usesTls
    ? process
        .getBuiltinModule('node:tls')
        .connect({ ...target, ...name, rejectUnauthorized: false })
    : null;

  const socket: Socket = secured ?? connectTcp(target);
  const seen = { isAccepted: false, certificate: null as PeerCertificate | null, reply: '' };
  return new Promise((resolve) => {
    const finish = (isClosed: boolean): void => {
      clearTimeout(timer);
      signal.removeEventListener('abort', giveUp);
      socket.destroy();
      resolve({ ...seen, isClosed });
    };

    const giveUp = (): void => finish(false);
    const timer = setTimeout(giveUp, TIMEOUT_MS);
    signal.addEventListener('abort', giveUp);
    socket.once('connect', () => {
      seen.isAccepted = true;
    });

    secured?.once('secureConnect', () => {
      seen.certificate = secured.getPeerCertificate();
    });

    socket.on('data', (bytes: Buffer) => {
      seen.reply += bytes.toString('latin1', 0, MAX_REPLY_LENGTH);
      if (seen.reply.length >= MAX_REPLY_LENGTH) finish(false);
    });

    socket.on('error', () => finish(true)).on('close', () => finish(true));
    socket.write(REQUEST);
  });
}
