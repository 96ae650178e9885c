// A consume-transform-produce loop with KafkaJS, which commits a batch when its handler returns. `--transactional` makes it exactly-once.
import { Kafka } from "kafkajs";

const env = process.env;
const isTransactional = process.argv.includes("--transactional");
const kafka = new Kafka({ brokers: env.ORDEAL_BOOTSTRAP_SERVERS.split(",") });
const transactional = { transactionalId: env.ORDEAL_TRANSACTIONAL_ID, idempotent: true, maxInFlightRequests: 1 };
const producer = kafka.producer(isTransactional ? transactional : {});
const consumer = kafka.consumer({ groupId: env.ORDEAL_GROUP_ID, sessionTimeout: 6000, heartbeatInterval: 1000 });

function outputsOf(batch) {
  const messages = batch.messages.map((order) => ({ key: order.key, value: order.value.toString().toUpperCase() }));
  return { topic: env.ORDEAL_OUTPUT_TOPIC, messages };
}

function exit(error) {
  console.error(error);
  process.exit(1);
}

async function transact(batch) {
  const partitions = [{ partition: batch.partition, offset: String(BigInt(batch.lastOffset()) + 1n) }];
  const transaction = await producer.transaction();
  await transaction.send(outputsOf(batch));
  await transaction.sendOffsets({ consumerGroupId: env.ORDEAL_GROUP_ID, topics: [{ topic: batch.topic, partitions }] });
  await transaction.commit();
}

consumer.on(consumer.events.CRASH, ({ payload }) => payload.restart || exit(payload.error));
await producer.connect();
await consumer.connect();
await consumer.subscribe({ topics: [env.ORDEAL_INPUT_TOPIC], fromBeginning: true });
await consumer.run({
  autoCommit: !isTransactional,
  eachBatch: ({ batch }) => (isTransactional ? transact(batch).catch(exit) : producer.send(outputsOf(batch))),
});
