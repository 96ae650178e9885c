// KafkaJS: writes each batch to the output topic, and a line per order to an audit topic.
import { Kafka } from "kafkajs";

const kafka = new Kafka({ brokers: process.env.ORDEAL_BOOTSTRAP_SERVERS.split(",") });
const producer = kafka.producer();
const consumer = kafka.consumer({ groupId: process.env.ORDEAL_GROUP_ID });

process.once("SIGTERM", () => consumer.disconnect().finally(() => process.exit(0)));
consumer.on(consumer.events.CRASH, ({ payload }) => payload.restart || process.exit(1));
await Promise.all([producer.connect(), consumer.connect()]);
await consumer.subscribe({ topics: [process.env.ORDEAL_INPUT_TOPIC], fromBeginning: true });
await consumer.run({
  partitionsConsumedConcurrently: 3,
  eachBatch: async ({ batch }) => {
    const outputs = batch.messages.map(({ key, value }) => ({ key, value: JSON.stringify({ ...JSON.parse(value), pid: process.pid }) }));
    const lines = batch.messages.map(({ value }) => ({ value: `accepted order ${JSON.parse(value).id}` }));
    await producer.sendBatch({
      topicMessages: [
        { topic: process.env.ORDEAL_OUTPUT_TOPIC, messages: outputs },
        { topic: "audit", messages: lines },
      ],
    });
  },
});
