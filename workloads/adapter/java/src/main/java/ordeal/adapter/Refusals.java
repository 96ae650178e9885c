package ordeal.adapter;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.requests.ProduceResponse;

/**
 * Tracks the batches that brokers rejected before a producer bumped its epoch. When a batch's sequence is rejected, the
 * client silently resends it under a new epoch. The batch's identity is in the request, and the error and node are in
 * the response. A rejection is discarded if its batch is resent unchanged, because it was then not final.
 *
 * <p>All calls for one producer run on its network thread.
 */
final class Refusals {
    private record Batch(String topic, int partition, long producerId, short epoch, int sequence) {}

    private record Refusal(Errors error, int node) {}

    private static final int OPEN_MAX = 1000; // requests in flight; any excess never gets a response
    private static final int HEADER_BYTES = 61; // of a record batch
    private static final int PRODUCER_ID_AT = 43;
    private static final int EPOCH_AT = 51;
    private static final int SEQUENCE_AT = 53;
    private static final long NONE = -1;

    // By client id, until its thread first logs.
    private static final Map<String, ProducerHost> EXPECTED = new ConcurrentHashMap<>();
    private static final ThreadLocal<Refusals> MINE = new ThreadLocal<>();

    private final ProducerHost host; // null if the producer is unknown
    private final Map<Integer, List<Batch>> open = new LinkedHashMap<>() {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<Integer, List<Batch>> eldest) {
            return size() > OPEN_MAX;
        }
    };
    private final Map<Batch, Refusal> refused = new LinkedHashMap<>();
    private long producerId = NONE;
    private short epoch = -1;

    private Refusals(ProducerHost host) {
        this.host = host;
    }

    /**
     * Associates the next network thread of that client id with this host. If two are expected at once, neither is
     * associated.
     */
    static void expect(String clientId, ProducerHost host) {
        if (clientId != null && EXPECTED.put(clientId, host) != null) {
            EXPECTED.remove(clientId);
        }
    }

    static void expectNoMore(String clientId, ProducerHost host) {
        if (clientId != null) {
            EXPECTED.remove(clientId, host);
        }
    }

    static Refusals of(String clientId) {
        Refusals mine = MINE.get();
        if (mine == null) {
            mine = new Refusals(EXPECTED.remove(clientId));
            MINE.set(mine);
        }
        return mine;
    }

    void sending(int correlation, ProduceRequest request) {
        List<Batch> batches = new ArrayList<>();
        for (ProduceRequestData.TopicProduceData topic : request.data().topicData()) {
            for (ProduceRequestData.PartitionProduceData partition : topic.partitionData()) {
                Batch batch = identityOf(topic.name(), partition.index(), partition.records());
                if (batch != null) {
                    batches.add(batch);
                    refused.remove(batch);
                }
            }
        }
        open.put(correlation, batches);
    }

    /** Parses the header of the first record batch. Its class has moved between releases, but its format is stable. */
    private static Batch identityOf(String topic, int partition, Object records) {
        try {
            ByteBuffer bytes = (ByteBuffer) records.getClass().getMethod("buffer").invoke(records);
            int at = bytes.position();
            if (topic == null || topic.isEmpty() || bytes.remaining() < HEADER_BYTES || bytes.getLong(at + PRODUCER_ID_AT) < 0) {
                return null;
            }
            return new Batch(topic, partition, bytes.getLong(at + PRODUCER_ID_AT), bytes.getShort(at + EPOCH_AT), bytes.getInt(at + SEQUENCE_AT));
        } catch (ReflectiveOperationException | ClassCastException error) {
            return null;
        }
    }

    void received(int correlation, String node, ProduceResponse response) {
        List<Batch> batches = open.remove(correlation);
        if (batches == null) {
            return;
        }
        for (ProduceResponseData.TopicProduceResponse topic : response.data().responses()) {
            for (ProduceResponseData.PartitionProduceResponse partition : topic.partitionResponses()) {
                Errors error = Errors.forCode(partition.errorCode());
                if (error == Errors.OUT_OF_ORDER_SEQUENCE_NUMBER || error == Errors.UNKNOWN_PRODUCER_ID) {
                    refuse(batches, topic.name(), partition.index(), new Refusal(error, Integer.parseInt(node)));
                }
            }
        }
    }

    /** Version 13 responses have no topic names, so the partition number alone must identify the batch. */
    private void refuse(List<Batch> batches, String topic, int partition, Refusal why) {
        boolean named = topic != null && !topic.isEmpty();
        List<Batch> meant = batches.stream().filter(b -> b.partition == partition && (!named || b.topic.equals(topic))).toList();
        if (meant.size() == 1) {
            refused.put(meant.get(0), why);
        }
    }

    void identity(long newId, short newEpoch) {
        if (newId == NONE) {
            return; // the old identity was dropped; the next one follows
        }
        if (producerId != NONE && host != null) {
            host.out.put(bumpEvent(newId, newEpoch));
        }
        refused.clear();
        producerId = newId;
        epoch = newEpoch;
    }

    private ObjectNode bumpEvent(long newId, short newEpoch) {
        ObjectNode message = Main.JSON.createObjectNode().put("event", "reset").put("id", host.id);
        message.put("old_producer_id", producerId).put("old_epoch", epoch).put("new_producer_id", newId).put("new_epoch", newEpoch);
        ArrayNode rows = message.putArray("refused");
        refused.forEach((batch, why) -> {
            if (batch.producerId == producerId && batch.epoch == epoch) {
                rows.addObject().put("topic", batch.topic).put("partition", batch.partition).put("sequence", batch.sequence)
                    .put("error", why.error.name()).put("code", why.error.code()).put("node", why.node);
            }
        });
        return message;
    }
}
