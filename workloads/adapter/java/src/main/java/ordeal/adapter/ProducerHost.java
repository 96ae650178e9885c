package ordeal.adapter;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * A KafkaProducer, transactional if it has a transactional id. Each record gets exactly one outcome: the first that the
 * client reports.
 */
final class ProducerHost extends Host {
    private final KafkaProducer<byte[], byte[]> producer;
    private final AtomicBoolean fatal = new AtomicBoolean();
    /** The members that offsets are sent for, in the order of the commands; empty where there is no such consumer. */
    private final Queue<Optional<ConsumerGroupMetadata>> members = new ConcurrentLinkedQueue<>();

    ProducerHost(long id, Map<String, Object> config, Out out) {
        super(id, out);
        String clientId = (String) config.get("client.id");
        Refusals.expect(clientId, this);
        try {
            producer = new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer());
        } catch (RuntimeException error) {
            Refusals.expectNoMore(clientId, this);
            throw error;
        }
    }

    /** A record in flight. `sending` is true while send() runs, and only the sending thread reads it. */
    private final class Open {
        final long tag;
        final Thread sender = Thread.currentThread();
        boolean sending = true;
        final AtomicBoolean reported = new AtomicBoolean();

        Open(long tag) {
            this.tag = tag;
        }

        void completed(RecordMetadata metadata, Exception error) {
            if (error != null) {
                boolean before = Thread.currentThread() == sender && sending && Errors.precedesEveryAttempt(error);
                failed(before ? Errors.nameBeforeAnyAttempt(error) : Errors.name(error), Errors.text(error), before);
            } else if (reported.compareAndSet(false, true)) {
                out.sent(id, tag, metadata.hasOffset() ? metadata.offset() : -1, metadata.hasTimestamp() ? metadata.timestamp() : -1);
            }
        }

        void failed(String name, String text, boolean neverTried) {
            if (reported.compareAndSet(false, true)) {
                out.put(Main.JSON.createObjectNode().put("event", "failed").put("id", id).put("tag", tag).put("error", name)
                    .put("text", text).put("persisted", neverTried ? "no" : "maybe"));
            }
        }
    }

    @Override
    protected void perform(String name, JsonNode fields) {
        switch (name) {
            case "send" -> fields.path("records").forEach(this::send);
            case "init", "begin", "send_offsets", "commit", "abort" -> transact(name, fields);
            default -> throw new IllegalArgumentException("unknown producer command: " + name);
        }
    }

    /** Captures the member's group metadata when the command is read. */
    void commitsFor(ConsumerHost consumer) {
        members.add(Optional.ofNullable(consumer).map(ConsumerHost::metadata));
    }

    private void transact(String call, JsonNode fields) {
        ObjectNode event = Main.JSON.createObjectNode().put("event", "txn").put("id", id).put("call", call);
        try {
            switch (call) {
                case "init" -> producer.initTransactions();
                case "begin" -> producer.beginTransaction();
                case "send_offsets" -> producer.sendOffsetsToTransaction(ConsumerHost.offsets(fields.path("offsets")),
                    members.remove().orElseThrow(() -> new IllegalArgumentException("there is no member to send offsets for")));
                case "commit" -> producer.commitTransaction();
                default -> producer.abortTransaction();
            }
        } catch (KafkaException error) {
            event.put("error", Errors.commitName(error)).put("text", Errors.text(error)).put("next", Errors.next(call, error));
        } catch (IllegalStateException error) { // the client's state no longer allows this call
            event.put("error", "_STATE").put("text", Errors.text(error)).put("next", "end");
        }
        out.put(event);
    }

    private void send(JsonNode record) {
        Open open = new Open(record.path("tag").asLong());
        if (closing) {
            open.failed("_NEVER_SENT", "the producer is being closed", true);
            return;
        }
        try {
            producer.send(new ProducerRecord<>(record.path("topic").asText(), record.path("partition").asInt(), bytes(record.get("key")),
                bytes(record.get("value"))), open::completed);
        } catch (RuntimeException error) {
            open.completed(null, error);
            // The client reports errors about a record through the callback. An exception means that the client itself
            // has failed: a fenced or failed idempotent producer throws on every send.
            if (error instanceof KafkaException && !Errors.precedesEveryAttempt(error) && !closing && fatal.compareAndSet(false, true)) {
                out.put(Main.JSON.createObjectNode().put("event", "fatal").put("id", id).put("error", Errors.name(error))
                    .put("text", Errors.text(error)));
            }
        } finally {
            open.sending = false;
        }
    }

    private static byte[] bytes(JsonNode field) {
        try {
            return field == null || field.isNull() ? null : field.binaryValue();
        } catch (IOException error) {
            throw new UncheckedIOException(error);
        }
    }

    @Override
    protected void close(long timeoutMs) {
        producer.close(Duration.ofMillis(timeoutMs)); // at the timeout, pending records fail through their callbacks
    }
}
