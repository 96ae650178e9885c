// A KafkaShareConsumer that acknowledges explicitly. Needs kafka-clients 4.2 or later.
package ordeal.adapter;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigsOptions;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

final class ShareHost extends Host {
    private record Place(String topic, int partition, long offset) {}

    private static final long CLOSE_MS = 5000;

    /** Crashed members. They are never used again, so their locks expire. */
    private static final List<KafkaShareConsumer<byte[], byte[]>> CRASHED = new ArrayList<>();

    private final KafkaShareConsumer<byte[], byte[]> consumer;
    private final Map<String, Object> config;
    private final int pollMax;
    private final Map<Place, ConsumerRecord<byte[], byte[]>> held = new HashMap<>();

    ShareHost(long id, Map<String, Object> config, Out out) {
        super(id, out);
        this.config = config;
        consumer = new KafkaShareConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        pollMax = Integer.parseInt(config.getOrDefault("max.poll.records", "500").toString());
    }

    @Override
    protected void perform(String name, JsonNode fields) {
        switch (name) {
            case "subscribe" -> {
                List<String> topics = new ArrayList<>();
                fields.path("topics").forEach(topic -> topics.add(topic.asText()));
                consumer.subscribe(topics);
                out.event("ready", id);
            }
            case "poll" -> poll(fields.path("timeout_ms").asLong());
            case "acknowledge" -> acknowledge(fields);
            case "configure" -> configure(fields);
            case "leave" -> {
                close(CLOSE_MS);
                out.event("left", id);
            }
            default -> throw new IllegalArgumentException("unknown share consumer command: " + name);
        }
    }

    private void poll(long timeoutMs) {
        ObjectNode polled = Main.JSON.createObjectNode().put("event", "polled").put("id", id);
        ArrayNode records = polled.putArray("records");
        held.clear();
        try {
            for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofMillis(timeoutMs))) {
                held.put(new Place(record.topic(), record.partition(), record.offset()), record);
                ObjectNode row = records.addObject().put("topic", record.topic()).put("partition", record.partition());
                row.put("offset", record.offset()).put("value", record.value());
                record.deliveryCount().ifPresent(count -> row.put("deliveries", count));
                record.leaderEpoch().ifPresent(epoch -> row.put("leader_epoch", epoch));
            }
            polled.put("drained", records.size() < pollMax);
        } catch (KafkaException error) {
            polled.putArray("errors").addObject().put("error", Errors.name(error)).put("text", Errors.text(error));
        }
        out.put(polled);
    }

    private void acknowledge(JsonNode fields) {
        ObjectNode done = Main.JSON.createObjectNode().put("event", "acknowledged").put("id", id);
        ArrayNode results = done.putArray("results");
        for (JsonNode one : fields.path("records")) {
            Place place = new Place(one.path("topic").asText(), one.path("partition").asInt(), one.path("offset").asLong());
            consumer.acknowledge(held.get(place), AcknowledgeType.valueOf(one.path("outcome").asText().toUpperCase(Locale.ROOT)));
        }
        try {
            consumer.commitSync(Duration.ofMillis(fields.path("timeout_ms").asLong())).forEach((at, failure) -> {
                ObjectNode row = results.addObject().put("topic", at.topic()).put("partition", at.partition());
                failure.ifPresent(error -> row.put("error", Errors.name(error)).put("text", Errors.text(error)));
            });
        } catch (KafkaException error) {
            held.keySet().stream().map(place -> Map.entry(place.topic(), place.partition())).distinct().forEach(at -> results.addObject()
                .put("topic", at.getKey()).put("partition", at.getValue()).put("error", Errors.name(error)).put("text", Errors.text(error)));
        }
        out.put(done);
    }

    private void configure(JsonNode fields) {
        ObjectNode done = Main.JSON.createObjectNode().put("event", "configured").put("id", id);
        ConfigResource group = new ConfigResource(ConfigResource.Type.GROUP, config.get("group.id").toString());
        ConfigEntry entry = new ConfigEntry(fields.path("name").asText(), fields.path("value").asText());
        AlterConfigsOptions options = new AlterConfigsOptions().timeoutMs(fields.path("timeout_ms").asInt());
        try (Admin admin = Admin.create(config)) {
            admin.incrementalAlterConfigs(Map.of(group, List.of(new AlterConfigOp(entry, AlterConfigOp.OpType.SET))), options).all().get();
        } catch (ExecutionException | InterruptedException | KafkaException error) {
            done.put("error", Errors.name(error)).put("text", Errors.text(error));
        }
        out.put(done);
    }

    @Override
    protected void crash() {
        synchronized (CRASHED) {
            CRASHED.add(consumer);
        }
    }

    @Override
    protected void close(long timeoutMs) {
        try {
            consumer.close(Duration.ofMillis(timeoutMs));
        } catch (KafkaException error) { // the group then notices when the session expires
            System.err.println("a share consumer did not close cleanly: " + Errors.text(error));
        }
    }
}
