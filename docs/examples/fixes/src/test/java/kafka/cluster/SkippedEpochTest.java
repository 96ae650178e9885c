package kafka.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.mockito.Mockito.RETURNS_MOCKS;
import static org.mockito.Mockito.mock;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.metadata.PartitionRecord;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.metadata.MetadataCache;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.server.partition.AlterPartitionListener;
import org.apache.kafka.server.partition.AlterPartitionManager;
import org.apache.kafka.server.storage.log.FetchIsolation;
import org.apache.kafka.server.storage.log.FetchParams;
import org.apache.kafka.server.util.Scheduler;
import org.apache.kafka.storage.internals.checkpoint.OffsetCheckpoints;
import org.apache.kafka.storage.internals.log.LogConfig;
import org.apache.kafka.storage.internals.log.LogDirFailureChannel;
import org.apache.kafka.storage.internals.log.LogManager;
import org.apache.kafka.storage.internals.log.ProducerStateManagerConfig;
import org.apache.kafka.storage.internals.log.UnifiedLog;
import org.apache.kafka.storage.log.metrics.BrokerTopicStats;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import scala.Option;

/** Drives the partition of broker A, with a real log. The brokers B and C exist only as their fetch requests. */
class SkippedEpochTest {
    private static final int A = 1;
    private static final int B = 2;
    private static final int C = 3;
    private static final Uuid TOPIC_ID = Uuid.randomUuid();
    private static final int MAX_BYTES = 1 << 20;
    private static final int HOUR_MS = 3_600_000;

    private UnifiedLog log;
    private Partition partition;

    /** A leads in epoch 0. Three records are committed, and only A and B have the fourth. */
    @BeforeEach
    void leaveOneRecordUncommitted(@TempDir Path directory) throws IOException {
        log = UnifiedLog.create(directory.resolve("t-0").toFile(), new LogConfig(Map.of("min.insync.replicas", "2")), 0, 0,
                mock(Scheduler.class, RETURNS_MOCKS), new BrokerTopicStats(), Time.SYSTEM, HOUR_MS,
                new ProducerStateManagerConfig(HOUR_MS, false), HOUR_MS, new LogDirFailureChannel(1), true, Optional.of(TOPIC_ID));
        partition = new Partition(new TopicPartition("t", 0), HOUR_MS, A, () -> 1L, Time.SYSTEM, mock(AlterPartitionListener.class),
                mock(DelayedOperations.class), mock(MetadataCache.class), mock(LogManager.class), mock(AlterPartitionManager.class),
                Option.apply(TOPIC_ID));
        partition.setLog(log, false);
        applyElection(A, 0);
        for (int i = 0; i < 4; i++) {
            log.appendAsLeader(MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[1])), 0);
        }
        fetch(B, 4);
        fetch(C, 3);
        assertEquals(3, log.highWatermark());
    }

    @AfterEach
    void closeLog() {
        log.close();
    }

    /** Fails on 4.4.0. C led in epoch 1, so B has truncated the fourth record, but A gets both elections in one metadata delta. */
    @Test
    void leaderThatSkipsAnEpochWaitsForEveryFollower() {
        applyElection(A, 2);
        assertCommitWaitsForB();
    }

    @Test
    void leaderThatSeesEveryEpochWaitsForEveryFollower() {
        applyElection(C, 1);
        applyElection(A, 2);
        assertCommitWaitsForB();
    }

    /** No other broker can have led between two consecutive epochs, so B still has the record. */
    @Test
    void leaderOfConsecutiveEpochsRetainsTheOffsetsOfItsFollowers() {
        applyElection(A, 1);
        fetch(C, 4);
        assertEquals(4, log.highWatermark());
    }

    private void assertCommitWaitsForB() {
        fetch(C, 4);
        assertEquals(3, log.highWatermark(), "the high watermark passed a record that the in-sync replica B has truncated");
        fetch(B, 3);
        fetch(B, 4);
        assertEquals(4, log.highWatermark());
    }

    private void applyElection(int leader, int epoch) {
        var registration = new PartitionRegistration(new PartitionRecord()
                .setReplicas(List.of(A, B, C))
                .setIsr(List.of(A, B, C))
                .setDirectories(List.of(DirectoryId.UNASSIGNED, DirectoryId.UNASSIGNED, DirectoryId.UNASSIGNED))
                .setLeader(leader)
                .setLeaderEpoch(epoch)
                .setPartitionEpoch(epoch));
        OffsetCheckpoints none = (logDirectory, topicPartition) -> Optional.empty();
        if (leader == A) {
            partition.makeLeader(registration, false, none, Option.apply(TOPIC_ID), Option.empty());
        } else {
            partition.makeFollower(registration, false, none, Option.apply(TOPIC_ID), Option.empty());
        }
    }

    /** Fetches in the current leader epoch, after a record of epoch 0. */
    private void fetch(int follower, long offset) {
        var params = new FetchParams(follower, 1, 0, 1, MAX_BYTES, FetchIsolation.LOG_END, Optional.empty());
        var request = new FetchRequest.PartitionData(TOPIC_ID, offset, 0, MAX_BYTES, Optional.of(partition.getLeaderEpoch()), Optional.of(0));
        partition.fetchRecords(params, request, Time.SYSTEM.milliseconds(), MAX_BYTES, true, true);
    }
}
