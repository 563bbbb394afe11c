import type { Lesson, LessonPart } from '../lesson.ts';
import type { PlannedCall } from '../programs.ts';
import { bilingual, sameInBothLanguages } from '../text.ts';

const READ_FILE = 'get lesson:file';
const LATE_WRITE = "txn 'version(lesson:token) = 1' then 'put lesson:file ann'";
const FENCED_WRITE = "txn 'version(lesson:token) = 2' then 'put lesson:file bob'";
/**
 * The lock gets its lease only in the step that waits for it, so that nothing expires while the
 * learner reads.
 */
const START_LEASE = 'put lesson:lock ann --ttl 1s';
const AWAIT_EXPIRY = 'wait until lesson:lock is absent on all';

const EXPIRY: PlannedCall = {
  statement: AWAIT_EXPIRY,
  program: null,
  success: bilingual("ann's lease expires", 'ann 的租约到期'),
};

const takeLock = (program: string, token?: number): PlannedCall => ({
  statement: token === undefined ? `put lesson:lock ${program}` : `put lesson:token ${token}`,
  program,
  call: bilingual('take the lock', '取得锁'),
  success:
    token === undefined
      ? sameInBothLanguages(`lock=${program}`)
      : bilingual(`lock=${program}, token ${token}`, `lock=${program}，令牌 ${token}`),
});

const writeFile = (program: string, statement: string, token?: number): PlannedCall => ({
  statement,
  program,
  call:
    token === undefined
      ? bilingual('write the file', '写文件')
      : bilingual(`write with token ${token}`, `带令牌 ${token} 写入`),
  success: sameInBothLanguages(`file=${program}`),
});

const LOCK_ALONE: LessonPart = {
  title: bilingual('A lock that expires', '会过期的锁'),
  leader: null,
  programs: {
    names: ['ann', 'bob'],
    calls: [
      { ...takeLock('ann'), pauses: true },
      EXPIRY,
      takeLock('bob'),
      writeFile('bob', 'put lesson:file bob'),
      writeFile('ann', 'put lesson:file ann'),
    ],
  },
  steps: [
    {
      type: 'explain',
      scene: 'overview',
      text: bilingual(
        'A lock is a key that only one program can create. The key has a lease, which its holder keeps renewing. If the holder crashes, the lease expires and the lock is free again. Two programs, ann and bob, use such a lock to take turns writing a file, which is the key lesson:file.',
        '锁就是一个只有一个程序能创建的键。这个键带有租约：持有者不断续约；持有者一旦死掉，键会自动消失，锁又空出来。ann 和 bob 都要写 lesson:file，而且只在持有锁时才写。',
      ),
    },
    {
      type: 'do',
      scene: 'overview',
      text: bilingual(
        'ann takes the lock. Then she is paused, say by a long garbage collection, so she cannot renew her lease. In this lesson, the lease does not run while you read.',
        'ann 取得锁。随后她的程序暂停了，比如在做垃圾回收，没法续约。在本课中，你阅读时租约不计时。',
      ),
      statements: ['put lesson:file draft', 'put lesson:lock ann'],
    },
    {
      type: 'ask',
      id: 'paused',
      scene: 'overview',
      text: bilingual(
        'While ann is paused, her lease expires. bob takes the lock and writes the file. Then ann wakes up and finishes her write. What does the file contain?',
        'ann 暂停期间，她的租约到期。bob 取得锁并写了文件。然后 ann 从停下的地方继续，也写了文件。文件里是什么？',
      ),
      choices: [
        {
          id: 'ann',
          text: bilingual('What ann wrote', 'ann 写的内容'),
          because: bilingual(
            'With a lock alone, the late write of ann usually wins. In this run the writes arrived in another order.',
            '只靠锁时，ann 迟到的写入通常会覆盖 bob 的。这一次两个写入的顺序不同。',
          ),
        },
        {
          id: 'bob',
          text: bilingual(
            'What bob wrote, because ann has lost the lock',
            'bob 写的内容：ann 已经失去锁',
          ),
          because: bilingual(
            'ann does not know that she has lost the lock, and a plain write does not check the lock.',
            '她确实失去了锁，但她自己不知道，文件也不知道。普通的写入并不说明它依靠哪一把锁。',
          ),
        },
      ],
    },
    {
      type: 'do',
      scene: 'overview',
      text: bilingual(
        "Now we let the lease expire, which takes a second. Then bob writes, and ann's late write arrives.",
        '现在让 ann 的租约到期，这需要一秒。然后 bob 写入，ann 迟到的写入随后到达。',
      ),
      statements: [
        START_LEASE,
        AWAIT_EXPIRY,
        'put lesson:lock bob',
        'put lesson:file bob',
        'put lesson:file ann',
        READ_FILE,
      ],
    },
    {
      type: 'compare',
      of: 'paused',
      scene: 'overview',
      text: bilingual('The file', '文件里的内容'),
      outcome: (facts) => {
        const answer = facts.answer(READ_FILE);
        if (answer === null) return null;
        return {
          choice: ['ann', 'bob'].find((writer) => answer === `"${writer}"`) ?? null,
          text: bilingual(
            `The file contains ${answer}. The lease had expired and bob was the only holder of the lock, yet his write was overwritten. Checking the lock before writing would not help ann, because the pause can come right after the check.`,
            `文件里是 ${answer}。ann 的租约已经到期，之后只有 bob 持有锁，他的写入却丢了：ann 不知道自己的时间已经用完。写入之前先检查也没有用，因为暂停可能恰好发生在检查之后。`,
          ),
        };
      },
    },
  ],
};

const WITH_TOKEN: LessonPart = {
  title: bilingual('The fencing token', '防护令牌'),
  leader: null,
  programs: {
    names: ['ann', 'bob'],
    calls: [
      { ...takeLock('ann', 1), pauses: true },
      EXPIRY,
      takeLock('bob', 2),
      writeFile('bob', FENCED_WRITE, 2),
      writeFile('ann', LATE_WRITE, 1),
    ],
  },
  steps: [
    {
      type: 'explain',
      scene: 'overview',
      text: bilingual(
        'So the write itself must be checked. With the lock, each holder gets a number that is higher than all earlier ones: a fencing token. Here it is the version of the key lesson:token. Every write carries its token, and the store checks the token and writes in one step.',
        '所以文件自己必须能分清新旧持有者。每个持有者随锁得到一个数字，比以前的都大：这就是防护令牌（fencing token）。在这里它是 lesson:token 的版本号，每个新持有者写它一次。每次写文件都带上自己的令牌，由存储在同一步里比较并写入。',
      ),
    },
    {
      type: 'do',
      scene: 'overview',
      text: bilingual(
        'ann takes the lock and gets token 1. Then she is paused again.',
        'ann 取得锁，得到令牌 1，然后又暂停了。',
      ),
      statements: [
        'del lesson:lock',
        'del lesson:token',
        'put lesson:file draft',
        'put lesson:lock ann',
        'put lesson:token 1',
      ],
    },
    {
      type: 'ask',
      id: 'token',
      scene: 'overview',
      text: bilingual(
        'Her lease expires. bob takes the lock, gets token 2 and writes the file. Then ann wakes up and writes with token 1. What happens to her write?',
        '她的租约到期。bob 取得锁，得到令牌 2，并写了文件。然后 ann 继续运行，带着令牌 1 写入。她得到什么答复？',
      ),
      choices: [
        {
          id: 'refused',
          text: bilingual('It is refused', '写入被拒绝'),
          because: bilingual(
            'A write is refused only once a newer token exists. In this run there was none yet.',
            '有了更新的令牌，写入才会被拒绝。这一次还没有更新的令牌。',
          ),
        },
        {
          id: 'written',
          text: bilingual('It succeeds, as before', '写入成功，和刚才一样'),
          because: bilingual(
            'This time the write carries token 1, and the store already has token 2.',
            '现在写入说明了它依靠哪一把锁，而存储已经有更新的令牌。',
          ),
        },
        {
          id: 'waits',
          text: bilingual('It waits until bob releases the lock', '没有答复，直到 bob 释放锁'),
          because: bilingual(
            'Writes do not wait for locks. The store compares two numbers and answers at once.',
            '存储不会让写入等待锁。它只比较两个数字，并立刻答复。',
          ),
        },
      ],
    },
    {
      type: 'do',
      scene: 'overview',
      text: bilingual(
        'We let the lease expire. bob writes with token 2, then ann with token 1.',
        '让租约到期。bob 带令牌 2 写入，然后 ann 带令牌 1 写入。',
      ),
      statements: [
        START_LEASE,
        AWAIT_EXPIRY,
        'put lesson:lock bob',
        'put lesson:token 2',
        FENCED_WRITE,
        LATE_WRITE,
        READ_FILE,
      ],
    },
    {
      type: 'compare',
      of: 'token',
      scene: 'overview',
      text: bilingual('What ann was told', 'ann 得到的答复'),
      outcome: (facts) => {
        const answer = facts.answer(LATE_WRITE);
        const file = facts.answer(READ_FILE);
        if (answer === null || file === null) return null;
        const success = answer.startsWith('SUCCESS') ? 'written' : null;
        return {
          choice: answer === 'FAILURE' ? 'refused' : success,
          text: bilingual(
            `The answer was ${answer}, and the file contains ${file}. Your programs need no counter for this: the token of a lock is the revision that created its key, and revisions only grow. A resource outside the store remembers the highest token that it has seen, and refuses lower ones.`,
            `答复是 ${answer}，文件里是 ${file}。程序不必自己计数：锁的令牌就是创建这个键的修订号，它只会增大。存储之外的资源则记住见过的最大令牌，并拒绝更小的。`,
          ),
        };
      },
    },
  ],
};

export const FENCING_TOKEN_LESSON: Lesson = {
  name: 'fencing-token',
  title: bilingual('Fencing tokens', '防护令牌'),
  summary: bilingual(
    'Why a lock alone cannot stop a paused client.',
    '为什么只靠锁拦不住暂停过的客户端。',
  ),
  remember: bilingual(
    'A lock cannot stop a holder that was paused. A resource that refuses old tokens can.',
    '锁拦不住暂停过的持有者；拒绝旧令牌的资源才拦得住。',
  ),
  nodes: 3,
  showsKeys: true,
  minutes: 5,
  parts: [LOCK_ALONE, WITH_TOKEN],
};
