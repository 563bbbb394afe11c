import { readFile } from 'node:fs/promises';
import { resolve } from 'node:path';

/** The commands under one heading of a guide in docs/operate. In a `console` block, they are the lines with a prompt. */
export async function commandsUnder(guide: string, title: string): Promise<readonly string[]> {
  const page = await readFile(resolve(import.meta.dirname, `../../docs/operate/${guide}.md`), 'utf8');
  const section = page.split(`\n## ${title}\n`)[1]?.split('\n## ')[0];
  if (section === undefined) throw new Error(`${guide}.md has no heading "${title}"`);
  return [...section.matchAll(/```(sh|console)\n(.*?)```/gs)].flatMap(([, language, block = '']) => {
    const lines = block.trim().split('\n');
    return language === 'sh' ? lines : lines.filter((line) => line.startsWith('$ ')).map((line) => line.slice(2));
  });
}
