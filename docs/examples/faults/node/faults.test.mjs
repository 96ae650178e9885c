// Start `ordeal broker --nodes 3 --topic orders --control`, set BOOTSTRAP and CONTROL, and run `npm install-test`.
import assert from "node:assert/strict";
import test from "node:test";
import { Kafka } from "kafkajs";

async function control(path, body = {}) {
  const response = await fetch(process.env.CONTROL + path, { method: "POST", body: JSON.stringify(body) });
  const result = await response.json();
  assert(response.ok, result.error);
  return result;
}

test("without idempotence, a lost response duplicates the record", async (t) => {
  const producer = new Kafka({ brokers: process.env.BOOTSTRAP.split(",") }).producer();
  await producer.connect();
  t.after(() => producer.disconnect());
  const write = async () => Number((await producer.send({ topic: "orders", messages: [{ value: "order" }] }))[0].baseOffset);

  const first = await write();
  const { id } = await control("/lose_response", { api: "Produce", topic: "orders" });
  const second = await write();
  await control(`/faults/${id}/end`); // fails if the fault has not fired
  assert.equal(second, first + 2);
});
