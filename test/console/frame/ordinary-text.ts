/**
 * Text that people type into the wrong window: English words, lines for other programs, and
 * mistyped commands.
 */

import { COMMAND_WORDS } from '../../../src/shell/command-words.ts';

const WORDS = `
able about above across act after again age ago agree ah air all almost alone along already also always among and animal another
answer any appear apple area arm around art ask away ax baby bad bag ball bank base bear beat bed before best better between big
bird black blue boat body book both box boy bread break bring brother build but buy call came can car care carry case catch cause
change child city class close cold color come cook cool could country course cover cow cross cry cup dad dance dark data day dead
deal dear deep did die dinner do dog done door draw dream drink drive dry during each ear early earth east easy eat edge egg eight
else empty end enough enter error even ever every example eye face fact fail fall family far farm fast fat father fear feel feet
few field fifty fig fight file fill final fine fire first fish fit five fix flag flat floor fly foo food for form four free friend
from front full fun future game gap garden gas gave ghost gift girl give glad glass go gold good got great green group gulf gum gun
gut had hair half hall hand happy hard has hat have he head hear heart hello her here hey hi high hill him his hit hoax hold home
hope horse host hot hour house how hug huge hum hunt hut ice idea if in inch input into iron is island it jam jaw jet job joy jug
jump just keep kept key kind king knew know lab lad lake lamp land lap large last late laugh law lax lay left leg less let life
light like line little live long look lost lot love low luck mad made main make man many map mark mat may me mean men might milk
mind miss money moon more most much mud mug music must my name near need never next nice night nine no north not note nothing now
number ocean of off often oh oil ok old on once one only oops or order other our out over own ox pad page paper part pass pat path
pay people pick place plan play please point pull pump push queen question quick quiet quite race rain ran reach ready real red
rest right river road rock room round rule sad said same saw say school sea second see seem send seven she ship short should show
side six sleep small so some soon sorry sound still story sun sure table tag take talk tall tap tax tea tell ten test than thanks
that thaw the them then there they thing think this three thumb time to today too town true try tug turn two type ugly under unit
up upon upset us usual value very view voice wait walk wall want warm was water way we well went were what when where which while
who will with word work world would wrong yard year yellow yes yet you young your zero zoo Hello Thanks What Right Every Hmm`;

const LINES = [
  'npm test',
  'npm run build',
  'npx vitest run',
  'nano notes.txt',
  'git status',
  'git push',
  'cd ..',
  'pwd',
  'tmux attach',
  'docker ps',
  'kubectl get pods',
  'echo hi',
  'sudo reboot',
  'curl localhost',
  'man raft',
  'vim a.txt',
  'yarn add x',
  'htop',
  'hello world',
  'a dog',
  'all set now',
  'up to you',
  'no way',
  "don't do that",
  'he said so',
  'half time',
  'what is this',
  'pur color red',
  'dle foo',
  'egt color',
  'gte color',
  'exti',
  'exxit',
  'fualt kill n2',
  'fult kill n2',
  'finf keys',
  'upt x 1',
  'ptu x 1',
  'xyzzy d',
  'raftkv-tui put a 1',
];

export const ORDINARY_TEXT: readonly string[] = [...LINES, ...WORDS.trim().split(/\s+/)].filter(
  (text) => !COMMAND_WORDS.includes(text),
);
