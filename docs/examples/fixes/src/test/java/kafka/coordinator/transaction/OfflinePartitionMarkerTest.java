package kafka.coordinator.transaction;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import kafka.server.KafkaConfig;
import org.apache.kafka.clients.NetworkClient;
import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.metadata.PartitionChangeRecord;
import org.apache.kafka.common.metadata.PartitionRecord;
import org.apache.kafka.common.metadata.RegisterBrokerRecord;
import org.apache.kafka.common.metadata.RemoveTopicRecord;
import org.apache.kafka.common.metadata.TopicRecord;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.TransactionResult;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.coordinator.transaction.CoordinatorEpochAndTxnMetadata;
import org.apache.kafka.coordinator.transaction.TransactionMetadata;
import org.apache.kafka.coordinator.transaction.TransactionState;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataProvenance;
import org.apache.kafka.metadata.KRaftMetadataCache;
import org.apache.kafka.server.common.KRaftVersion;
import org.apache.kafka.server.common.TransactionVersion;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import scala.Option;
import scala.util.Right;

/** Connects the real TransactionMarkerChannelManager to the real metadata cache. Its thread is not started, so nothing is sent. */
class OfflinePartitionMarkerTest {
    private static final TopicPartition PARTITION = new TopicPartition("t", 0);
    private static final Uuid TOPIC_ID = Uuid.randomUuid();
    private static final int BROKER = 1;
    private static final int NO_LEADER = -1;
    private static final int COORDINATOR_EPOCH = 0;
    private static final String LISTENER = "INTERNAL";

    private final KRaftMetadataCache cache = new KRaftMetadataCache(0, () -> KRaftVersion.KRAFT_VERSION_1);
    private final TransactionMetadata transaction = new TransactionMetadata("id", 7, -1, -1, (short) 1, (short) 0, 60_000,
            TransactionState.PREPARE_COMMIT, new HashSet<>(Set.of(PARTITION)), 0, 0, TransactionVersion.TV_2);
    private TransactionMarkerChannelManager markers;

    /** A transaction has written to a partition with one replica, and its commit is decided. */
    @BeforeEach
    void prepareCommit() {
        var broker = new RegisterBrokerRecord().setBrokerId(BROKER).setFenced(false);
        broker.endPoints().add(new RegisterBrokerRecord.BrokerEndpoint().setName(LISTENER).setHost("localhost").setPort(9092));
        apply(broker);
        apply(new TopicRecord().setName(PARTITION.topic()).setTopicId(TOPIC_ID));
        apply(new PartitionRecord().setTopicId(TOPIC_ID).setPartitionId(0).setReplicas(List.of(BROKER)).setIsr(List.of(BROKER))
                .setDirectories(List.of(DirectoryId.UNASSIGNED)).setLeader(BROKER));

        var config = mock(KafkaConfig.class);
        when(config.interBrokerListenerName()).thenReturn(new ListenerName(LISTENER));
        var states = mock(TransactionStateManager.class);
        when(states.getTransactionState("id"))
                .thenReturn(new Right<>(Option.apply(new CoordinatorEpochAndTxnMetadata(COORDINATOR_EPOCH, transaction))));
        markers = new TransactionMarkerChannelManager(config, cache, mock(NetworkClient.class), states, Time.SYSTEM);
    }

    @AfterEach
    void removeMetrics() {
        markers.shutdown();
    }

    /** Fails on 4.4.0. */
    @Test
    void markerWaitsUntilThePartitionHasALeader() {
        elect(NO_LEADER);
        commit();
        assertEquals(List.of(), destinations());
        elect(BROKER);
        assertEquals(List.of(BROKER), destinations(), "the partition has a leader again, but gets no marker");
    }

    @Test
    void markerGoesToTheLeader() {
        commit();
        assertEquals(List.of(BROKER), destinations());
    }

    @Test
    void transactionDoesNotWaitForADeletedPartition() {
        elect(NO_LEADER);
        commit();
        apply(new RemoveTopicRecord().setTopicId(TOPIC_ID));
        assertEquals(List.of(), destinations());
        assertEquals(0, markers.numTxnsWithPendingMarkers());
    }

    private void commit() {
        markers.addTxnMarkersToSend(COORDINATOR_EPOCH, TransactionResult.COMMIT, transaction, transaction.prepareComplete(0));
    }

    /** Returns the brokers to which the coordinator would now send WriteTxnMarkers. */
    private List<Integer> destinations() {
        return markers.generateRequests().stream().map(request -> request.destination.id()).toList();
    }

    private void elect(int leader) {
        apply(new PartitionChangeRecord().setTopicId(TOPIC_ID).setPartitionId(0).setLeader(leader));
    }

    private void apply(ApiMessage record) {
        var delta = new MetadataDelta.Builder().setImage(cache.currentImage()).build();
        delta.replay(record);
        cache.setImage(delta.apply(MetadataProvenance.EMPTY));
    }
}
