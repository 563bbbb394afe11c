/** `env` and `certificate`: what clients of etcd's API need to log in. */
import { existsSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { ClusterError } from '../../base/cluster-error.ts';
import { USER_SHELL } from '../../base/text/user-shell.ts';
import { UsageError } from '../../base/usage-error.ts';
import {
  etcdEnvironment,
  findEtcdAccess,
  issueEtcdCertificate,
} from '../../hosting/deploy/etcd-access.ts';
import { createPrivateFile } from '../../hosting/system/private-files.ts';
import type { CliCommandInvocation } from '../terminal/io.ts';
import { printLinesOrJson } from '../terminal/print.ts';
import { clusterSelectionFromOptions } from './stop.ts';

/** Those of another cluster must not stay set. */
const LOGIN_VARIABLES = [
  'ETCDCTL_CACERT',
  'ETCDCTL_CERT',
  'ETCDCTL_KEY',
  'ETCDCTL_USER',
  'ETCDCTL_PASSWORD',
];

export async function runEnv({ io, globals }: CliCommandInvocation<'env'>): Promise<number> {
  const variables = await etcdEnvironment(
    await findEtcdAccess(clusterSelectionFromOptions(globals)),
  );
  const lines = [
    USER_SHELL.unsetVariables(LOGIN_VARIABLES.filter((name) => !(name in variables))),
    ...Object.entries(variables).map(([name, value]) => USER_SHELL.setVariable(name, value)),
  ];
  await printLinesOrJson(io, globals, lines, variables);
  return 0;
}

export async function runCertificate({
  io,
  globals,
  args: [name = ''],
  flags,
}: CliCommandInvocation<'certificate'>): Promise<number> {
  if (!/^[A-Za-z0-9][\w.@-]{0,63}$/.test(name) || name === 'ca') {
    throw new UsageError('NAME has up to 64 letters, digits and "._@-", and is not "ca"', {
      next: 'raftkv-tui certificate billing',
    });
  }

  const { authorityDir, endpoints } = await findEtcdAccess(clusterSelectionFromOptions(globals));
  if (authorityDir === null) {
    throw new ClusterError(
      `'${globals.cluster}' needs no login. Its endpoints: ${endpoints.join(',')}`,
    );
  }

  const out = resolve(flags.out ?? name);
  const files = {
    caFile: join(out, 'ca.crt'),
    certFile: join(out, `${name}.crt`),
    keyFile: join(out, `${name}.key`),
  };

  const taken = Object.values(files).find((file) => existsSync(file));
  if (taken !== undefined) {
    throw new ClusterError(
      `${taken} already exists and will not be overwritten. Name another folder with --out.`,
    );
  }

  const { ca, certificate, key } = await issueEtcdCertificate(authorityDir, name, flags.admin);
  await mkdir(out, { recursive: true, mode: 0o700 });
  await createPrivateFile(files.caFile, ca);
  await createPrivateFile(files.keyFile, key);
  await createPrivateFile(files.certFile, certificate);
  const role = flags.admin ? 'admin' : 'client';
  const variables = {
    ETCDCTL_ENDPOINTS: endpoints.join(','),
    ETCDCTL_CACERT: files.caFile,
    ETCDCTL_CERT: files.certFile,
    ETCDCTL_KEY: files.keyFile,
  };

  const lines = [
    `wrote a certificate for ${name}, with the role ${role}, to ${out}`,
    // etcdctl refuses a flag whose variable is set, as after `env`.
    `  ${USER_SHELL.runWith(variables, 'etcdctl endpoint health')}`,
  ];

  await printLinesOrJson(io, globals, lines, { name, role, endpoints, ...files });
  return 0;
}
