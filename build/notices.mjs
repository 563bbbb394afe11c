/**
 * The copyright notices of all packages whose code is in a bundle: their licenses ask for them in
 * every copy.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

/** Folders of the packages that the bundles hold. */
const folders = new Set();

/**
 * src/protocol/etcd/generated is made from the .proto files in this package, which are etcd's.
 */
const ETCD3 = fileURLToPath(new URL('../node_modules/etcd3', import.meta.url));
const ETCD_NOTICE = `${'='.repeat(80)}\netcd's API definitions (Apache-2.0)\n\nCopyright The etcd Authors. Licensed under the Apache License, Version 2.0: http://www.apache.org/licenses/LICENSE-2.0\n`;

/** A plugin that notes the packages in what is written. */
export const notingPackages = {
  name: 'noting-packages',
  generateBundle(_, bundle) {
    for (const { moduleIds = [] } of Object.values(bundle)) {
      for (const id of moduleIds) {
        if (/[/\\]node_modules[/\\]/.test(id)) {
          folders.add(packageFolder(id.replace(/^\0|\?.*$/g, '')));
        }
      }
    }
  },
};

/** Some packages have further package.json files inside, which have no name or no version. */
function packageFolder(file) {
  for (let folder = dirname(file); folder !== dirname(folder); folder = dirname(folder)) {
    const manifest = join(folder, 'package.json');
    if (!existsSync(manifest)) continue;
    const { name, version } = JSON.parse(readFileSync(manifest, 'utf8'));
    if (name !== undefined && version !== undefined) return folder;
  }
  throw new Error(`${file} belongs to no package`);
}

/** Throws for a package that names no license. */
export function noticesText() {
  const notices = [...[...folders, ETCD3].map(noticeOf).sort(), ETCD_NOTICE];
  return `raftkv-tui contains code of these packages.\n\n${[...new Set(notices)].join('\n')}`;
}

function noticeOf(folder) {
  const { name, version, license, author } = JSON.parse(
    readFileSync(join(folder, 'package.json'), 'utf8'),
  );
  const files = readdirSync(folder).filter((file) => /^(licen[cs]e|copying|notice)/i.test(file));
  if (files.length === 0 && license === undefined) {
    throw new Error(`${name} has neither a license file nor the name of a license`);
  }
  const texts = files.map((file) => readFileSync(join(folder, file), 'utf8').trim());
  const person = typeof author === 'string' ? author : author?.name;
  if (texts.length === 0 && person !== undefined) texts.push(`Copyright (c) ${person}`);
  return `${'='.repeat(80)}\n${name} ${version} (${license})\n\n${texts.join('\n\n')}\n`;
}
