// A job queue on pg-boss, which keeps each queue in a partition. Usage: pg_boss_app.js first|second
import assert from 'node:assert/strict';
import PgBoss from 'pg-boss';

const boss = new PgBoss({ application_name: 'queue' });
boss.on('error', assert.ifError);

async function first() {
  await boss.createQueue('failed');
  await boss.createQueue('mail', { name: 'mail', retryLimit: 1, deadLetter: 'failed' });
  await boss.createQueue('report', { name: 'report', policy: 'short' });
  await boss.insert(Array.from({ length: 40 }, (_, n) => ({ name: 'mail', data: { n } })));
  await boss.schedule('report', '0 3 29 2 *');

  // A short queue holds one waiting job.
  assert.ok(await boss.send('report', {}));
  assert.equal(await boss.send('report', {}), null);

  const id = await boss.send('mail', { n: -1 }, { priority: 5 });
  for (const state of ['retry', 'failed']) {
    assert.equal((await boss.fetch('mail'))[0].id, id);
    await boss.fail('mail', id, { reason: 'bounced' });
    assert.equal((await boss.getJobById('mail', id)).state, state);
  }
  assert.deepEqual((await boss.fetch('failed'))[0].data, { n: -1 });
}

async function second() {
  const done = [];
  await Promise.all([1, 2, 3, 4].map(async () => {
    while (await boss.getQueueSize('mail') > 0) {
      for (const job of await boss.fetch('mail', { batchSize: 3 })) {
        done.push(job.data.n);
        await boss.complete('mail', job.id);
      }
    }
  }));
  assert.deepEqual(done.sort((a, b) => a - b), [...Array(40).keys()]);

  await boss.maintain();
  assert.equal((await boss.countStates()).queues.mail.completed, 40);
  await boss.purgeQueue('report');
  await boss.deleteQueue('report');
  assert.equal(await boss.getQueue('report'), null);
  assert.deepEqual(await boss.getSchedules(), []);
}

await boss.start();
await { first, second }[process.argv[2]]();
await boss.stop({ graceful: false });
