// KafkaJS: gives each order a new key, one message at a time, with automatic commits.
import { Kafka } from "kafkajs";

const kafka = new Kafka({ clientId: "tiers", brokers: process.env.ORDEAL_BOOTSTRAP_SERVERS.split(",") });
const producer = kafka.producer();
const consumer = kafka.consumer({ groupId: "tiers" });

consumer.on(consumer.events.CRASH, ({ payload }) => payload.restart || process.exit(1));
await producer.connect();
await consumer.connect();
await consumer.subscribe({ topic: process.env.ORDEAL_INPUT_TOPIC });
await consumer.run({
  eachMessage: async ({ message }) => {
    const order = JSON.parse(message.value);
    const tier = order.amount > 800 ? "gold" : order.amount > 400 ? "silver" : "bronze";
    const value = JSON.stringify({ orderId: order.id, tier, processedAt: Date.now() });
    await producer.send({ topic: process.env.ORDEAL_OUTPUT_TOPIC, messages: [{ key: tier, value }] });
  },
});
