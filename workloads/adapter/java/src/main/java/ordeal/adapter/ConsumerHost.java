package ordeal.adapter;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.InvalidOffsetException;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.FencedInstanceIdException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/**
 * A KafkaConsumer with a manual assignment, or as a member of a group.
 *
 * <p>Partitions that a rebalance assigned or revoked are reported in the next poll's response, before its records.
 */
final class ConsumerHost extends Host {
    private static final long FROM_START = -2;
    private static final long PAUSE_AFTER_ERROR_MS = 100;
    private static final long CLOSE_MS = 5000;

    /** Crashed members. They are never polled again, so the group removes them after the poll interval. */
    private static final List<KafkaConsumer<byte[], byte[]>> CRASHED = new ArrayList<>();

    private final KafkaConsumer<byte[], byte[]> consumer;
    private final List<ObjectNode> rebalances = new ArrayList<>();
    /** The group metadata after the last call, with which the offsets of that call's records are committed. */
    private volatile ConsumerGroupMetadata metadata;

    private boolean subscribed;
    private String fatal;

    ConsumerHost(long id, Map<String, Object> config, Out out) {
        super(id, out);
        consumer = new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    }

    @Override
    protected void perform(String name, JsonNode fields) {
        switch (name) {
            case "assign" -> {
                List<TopicPartition> partitions = new ArrayList<>();
                fields.path("positions").forEach(position -> partitions.add(partition(position)));
                consumer.assign(partitions);
                fields.path("positions").forEach(this::seek);
                out.event("ready", id);
            }
            case "seek" -> {
                seek(fields);
                out.event("ready", id);
            }
            case "subscribe" -> subscribe(fields);
            case "commit_offsets" -> commit(fields);
            case "fetch_offsets" -> committed(fields);
            case "leave" -> {
                close(CLOSE_MS);
                subscribed = false;
                ObjectNode left = event("left");
                reportRebalances(left);
                out.put(left);
            }
            case "poll" -> poll(fields.path("timeout_ms").asLong());
            default -> throw new IllegalArgumentException("unknown consumer command: " + name);
        }
    }

    private ObjectNode event(String name) {
        return Main.JSON.createObjectNode().put("event", name).put("id", id);
    }

    ConsumerGroupMetadata metadata() {
        return metadata;
    }

    private void subscribe(JsonNode fields) {
        List<String> topics = new ArrayList<>();
        fields.path("topics").forEach(topic -> topics.add(topic.asText()));
        consumer.subscribe(topics, new ConsumerRebalanceListener() {
            @Override
            public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
                note("assigned", partitions);
            }

            @Override
            public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
                note("revoked", partitions);
            }

            @Override
            public void onPartitionsLost(Collection<TopicPartition> partitions) {
                note("lost", partitions);
            }
        });
        subscribed = true;
        out.event("ready", id);
    }

    private void note(String kind, Collection<TopicPartition> partitions) {
        ObjectNode row = Main.JSON.createObjectNode().put("kind", kind);
        ArrayNode named = row.putArray("partitions"); // also when there are none
        partitions.forEach(one -> named.addObject().put("topic", one.topic()).put("partition", one.partition()));
        putMembership(row);
        rebalances.add(row);
    }

    private void putMembership(ObjectNode row) {
        if (!subscribed) {
            return;
        }
        metadata = consumer.groupMetadata();
        row.put("member", metadata.memberId()).put("generation", metadata.generationId());
        if (fatal != null) {
            row.put("fatal", fatal);
        }
    }

    private void reportRebalances(ObjectNode row) {
        row.putArray("rebalances").addAll(rebalances);
        rebalances.clear();
        putMembership(row);
    }

    private void commit(JsonNode fields) {
        ObjectNode done = event("committed");
        try {
            consumer.commitSync(offsets(fields.path("offsets")));
        } catch (KafkaException error) {
            done.put("error", Errors.commitName(error)).put("text", Errors.text(error));
        }
        putMembership(done);
        out.put(done);
    }

    private void committed(JsonNode fields) {
        ObjectNode done = event("offsets");
        Set<TopicPartition> requested = new HashSet<>();
        fields.path("partitions").forEach(one -> requested.add(partition(one)));
        try {
            ArrayNode results = done.putArray("offsets");
            consumer.committed(requested, Duration.ofMillis(fields.path("timeout_ms").asLong())).forEach((one, held) ->
                results.addObject().put("topic", one.topic()).put("partition", one.partition()).put("offset", held == null ? -1 : held.offset()));
        } catch (KafkaException error) {
            done.put("error", Errors.name(error)).put("text", Errors.text(error));
        }
        out.put(done);
    }

    static Map<TopicPartition, OffsetAndMetadata> offsets(JsonNode list) {
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        list.forEach(one -> offsets.put(partition(one), new OffsetAndMetadata(one.path("offset").asLong())));
        return offsets;
    }

    private static TopicPartition partition(JsonNode fields) {
        return new TopicPartition(fields.path("topic").asText(), fields.path("partition").asInt());
    }

    private void seek(JsonNode fields) {
        long offset = fields.path("offset").asLong();
        if (offset == FROM_START) {
            consumer.seekToBeginning(List.of(partition(fields)));
        } else {
            consumer.seek(partition(fields), offset);
        }
    }

    /** The limit on records is max.poll.records from the configuration, because the client has no per-poll limit. */
    private void poll(long timeoutMs) {
        ObjectNode polled = Main.JSON.createObjectNode().put("event", "polled").put("id", id);
        ArrayNode records = polled.putArray("records");
        ArrayNode errors = polled.putArray("errors");
        try {
            for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofMillis(timeoutMs))) {
                ObjectNode row = records.addObject().put("topic", record.topic()).put("partition", record.partition());
                row.put("offset", record.offset()).put("timestamp", record.timestamp()).put("value", record.value());
                if (record.key() != null) {
                    row.put("key", record.key());
                }
                record.leaderEpoch().ifPresent(epoch -> row.put("leader_epoch", epoch));
            }
        } catch (InvalidOffsetException error) { // out of range, truncated or missing: the position is invalid
            lost(errors, error.partitions(), error);
            pause();
        } catch (KafkaException error) {
            if (error instanceof FencedInstanceIdException || Errors.name(error).equals("UNRELEASED_INSTANCE_ID")) {
                fatal = Errors.text(error);
            }
            errors.addObject().put("error", Errors.name(error)).put("text", Errors.text(error));
            pause();
        }
        reportRebalances(polled);
        out.put(polled);
    }

    private static void lost(ArrayNode errors, Collection<TopicPartition> partitions, KafkaException error) {
        for (TopicPartition partition : partitions) {
            errors.addObject().put("topic", partition.topic()).put("partition", partition.partition()).put("error", "OFFSET_OUT_OF_RANGE")
                .put("text", Errors.text(error));
        }
    }

    private static void pause() {
        try {
            Thread.sleep(PAUSE_AFTER_ERROR_MS);
        } catch (InterruptedException error) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    protected void crash() {
        synchronized (CRASHED) {
            CRASHED.add(consumer);
        }
    }

    @SuppressWarnings("deprecation") // its replacement does not exist in 3.x
    @Override
    protected void close(long timeoutMs) {
        try {
            consumer.close(Duration.ofMillis(timeoutMs));
        } catch (KafkaException error) { // the group then notices when the session expires
            System.err.println("a consumer did not close cleanly: " + Errors.text(error));
        }
    }
}
