package kafka.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.ArgumentMatchers.anyLong;
import static org.mockito.ArgumentMatchers.eq;
import static org.mockito.Mockito.RETURNS_MOCKS;
import static org.mockito.Mockito.doAnswer;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import kafka.cluster.Partition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.errors.InvalidProducerEpochException;
import org.apache.kafka.common.errors.OutOfOrderSequenceException;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.server.LeaderEndPoint;
import org.apache.kafka.server.common.OffsetAndEpoch;
import org.apache.kafka.server.log.remote.storage.RemoteLogManager;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager.IndexType;
import org.apache.kafka.server.util.Scheduler;
import org.apache.kafka.storage.internals.log.LogConfig;
import org.apache.kafka.storage.internals.log.LogDirFailureChannel;
import org.apache.kafka.storage.internals.log.LogFileUtils;
import org.apache.kafka.storage.internals.log.LogOffsetsListener;
import org.apache.kafka.storage.internals.log.ProducerStateManagerConfig;
import org.apache.kafka.storage.internals.log.UnifiedLog;
import org.apache.kafka.storage.log.metrics.BrokerTopicStats;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import scala.Option;

/** Starts a replica with the real TierStateMachine and real logs. A mock of the remote storage serves the leader's snapshot. */
class RemoteSnapshotTest {
    private static final TopicPartition PARTITION = new TopicPartition("t", 0);
    private static final Uuid TOPIC_ID = Uuid.randomUuid();
    private static final long PRODUCER_ID = 7;
    private static final int PRODUCER_EPOCH = 1;
    private static final int END = 3;
    private static final int HOUR_MS = 3_600_000;

    private UnifiedLog leader;
    private UnifiedLog replica;

    /** The leader has three batches of one producer, in a segment that is only in tiered storage when the replica starts. */
    @BeforeEach
    void startReplicaFromTieredStorage(@TempDir Path directory) throws Exception {
        leader = createLog(directory.resolve("leader"));
        replica = createLog(directory.resolve("replica"));
        for (int sequence = 0; sequence < END; sequence++) {
            leader.appendAsLeader(batch(PRODUCER_EPOCH, sequence), 0);
        }
        leader.roll();
        byte[] snapshot = Files.readAllBytes(LogFileUtils.producerSnapshotFile(leader.dir(), END).toPath());

        var endPoint = mock(LeaderEndPoint.class);
        when(endPoint.fetchLatestOffset(PARTITION, 0)).thenReturn(new OffsetAndEpoch(END, 0));
        new TierStateMachine(endPoint, replicaManager(remoteLog(snapshot)), false)
                .start(PARTITION, Optional.of(TOPIC_ID), 0, new OffsetAndEpoch(END, 0), 0);
        assertEquals(END, replica.logEndOffset());
    }

    @AfterEach
    void closeLogs() {
        leader.close();
        replica.close();
    }

    /** Fails on 4.4.0. */
    @Test
    void replicaRecognizesARetry() throws IOException {
        replica.appendAsLeader(batch(PRODUCER_EPOCH, END - 1), 1);
        assertEquals(END, replica.logEndOffset(), "the retried batch was appended a second time");
    }

    /** Fails on 4.4.0. */
    @Test
    void replicaRejectsAGap() {
        assertThrows(OutOfOrderSequenceException.class, () -> replica.appendAsLeader(batch(PRODUCER_EPOCH, END + 1), 1));
    }

    /** Fails on 4.4.0. */
    @Test
    void replicaRejectsAnEarlierProducerEpoch() {
        assertThrows(InvalidProducerEpochException.class, () -> replica.appendAsLeader(batch(PRODUCER_EPOCH - 1, 0), 1));
    }

    @Test
    void replicaAcceptsTheNextBatch() throws IOException {
        assertEquals(END, replica.appendAsLeader(batch(PRODUCER_EPOCH, END), 1).firstOffset());
    }

    @Test
    void firstLeaderRecognizesARetry() throws IOException {
        leader.appendAsLeader(batch(PRODUCER_EPOCH, END - 1), 0);
        assertEquals(END, leader.logEndOffset());
    }

    private static MemoryRecords batch(int producerEpoch, int sequence) {
        var record = new SimpleRecord(Time.SYSTEM.milliseconds(), new byte[1]);
        return MemoryRecords.withIdempotentRecords(Compression.NONE, PRODUCER_ID, (short) producerEpoch, sequence, record);
    }

    private static UnifiedLog createLog(Path logDirectory) throws IOException {
        return UnifiedLog.create(logDirectory.resolve("t-0").toFile(), new LogConfig(Map.of("remote.storage.enable", "true")), 0, 0,
                mock(Scheduler.class, RETURNS_MOCKS), new BrokerTopicStats(), Time.SYSTEM, HOUR_MS,
                new ProducerStateManagerConfig(HOUR_MS, false), HOUR_MS, new LogDirFailureChannel(1), true, Optional.of(TOPIC_ID),
                new ConcurrentHashMap<>(), true, LogOffsetsListener.NO_OP_OFFSETS_LISTENER);
    }

    private static RemoteLogManager remoteLog(byte[] snapshot) throws Exception {
        var segment = mock(RemoteLogSegmentMetadata.class);
        when(segment.endOffset()).thenReturn(END - 1L);
        byte[] epochZeroStartsAtZero = "0\n1\n0 0\n".getBytes(StandardCharsets.UTF_8);
        var storage = mock(RemoteStorageManager.class);
        when(storage.fetchIndex(segment, IndexType.LEADER_EPOCH)).thenReturn(new ByteArrayInputStream(epochZeroStartsAtZero));
        when(storage.fetchIndex(segment, IndexType.PRODUCER_SNAPSHOT)).thenReturn(new ByteArrayInputStream(snapshot));
        var remoteLog = mock(RemoteLogManager.class);
        when(remoteLog.isPartitionReady(PARTITION)).thenReturn(true);
        when(remoteLog.fetchRemoteLogSegmentMetadata(PARTITION, 0, END - 1)).thenReturn(Optional.of(segment));
        when(remoteLog.storageManager()).thenReturn(storage);
        return remoteLog;
    }

    private ReplicaManager replicaManager(RemoteLogManager remoteLog) {
        // Partition and LogManager only pass the truncation on to the log.
        var partition = mock(Partition.class);
        doAnswer(call -> {
            replica.truncateFullyAndStartAt(call.getArgument(0), call.getArgument(2));
            return null;
        }).when(partition).truncateFullyAndStartAt(anyLong(), eq(false), any());
        var manager = mock(ReplicaManager.class);
        when(manager.brokerTopicStats()).thenReturn(new BrokerTopicStats(true));
        when(manager.localLogOrException(PARTITION)).thenReturn(replica);
        when(manager.getPartitionOrException(PARTITION)).thenReturn(partition);
        when(manager.remoteLogManager()).thenReturn(Option.apply(remoteLog));
        return manager;
    }
}
