// Run `./ordeal package` in a clone, and then `npm install-test CLONE/dist/ordeal-broker-*.tgz` in this directory.
import assert from "node:assert/strict";
import test from "node:test";
import { Kafka } from "kafkajs";
import { start } from "ordeal-broker";

test("without idempotence, a lost response duplicates the record", async (t) => {
  const cluster = await start({ nodes: 3, topics: { orders: 1 } });
  const producer = new Kafka({ brokers: cluster.brokers }).producer();
  t.after(() => producer.disconnect().finally(() => cluster.stop()));
  await producer.connect();
  const write = async () => Number((await producer.send({ topic: "orders", messages: [{ value: "order" }] }))[0].baseOffset);

  const first = await write();
  const fault = await cluster.loseResponse("Produce", { topic: "orders" });
  const second = await write();
  await fault.end(); // fails if the fault has not fired
  assert.equal(second, first + 2);
});
