const { install, timers } = require('@sinonjs/fake-timers');
const failover = require('./failover.cjs');

it('fails over', async () => {
  const clock = install({ toFake: Object.keys(timers).filter((name) => name !== 'nextTick') });
  await failover(require('raftkv-tui/client'), require('raftkv-tui/testing')).finally(() =>
    clock.uninstall(),
  );
}).timeout(80_000);
