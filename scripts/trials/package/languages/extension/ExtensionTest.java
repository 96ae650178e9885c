import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import ordeal.junit.Cluster;
import ordeal.junit.Options;
import ordeal.junit.OrdealCluster;
import ordeal.junit.Requests;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

class ExtensionTest {
  static long write(Cluster cluster, String topic) throws Exception {
    Map<String, Object> config = Map.of("bootstrap.servers", cluster.bootstrapServers());
    try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
      return producer.send(new ProducerRecord<>(topic, 0, "key", "value")).get().offset();
    }
  }

  @Test
  void errorsNameTheirCause() {
    var start = assertThrows(IllegalArgumentException.class, () -> new Options().setting("no.such.\"s\u00e9tting\"\\", 1).start());
    assertTrue(start.getMessage().contains("no.such.\"s\u00e9tting\"\\"), start.getMessage());
    Cluster cluster = new Options().topic("a", 2).kafka("3.4").start();
    try (cluster) {
      assertTrue(assertThrows(IllegalArgumentException.class, () -> cluster.kill(2)).getMessage().contains("no node 2"));
      assertTrue(assertThrows(AssertionError.class, () -> cluster.hold("EndTxn").close()).getMessage().contains("never fired"));
      assertThrows(AssertionError.class, () -> cluster.expect("EndTxn").await(1, Duration.ZERO));
    }
    assertThrows(IllegalStateException.class, cluster::heal);
  }

  @OrdealCluster(nodes = 2, topics = {"a", "b:2"})
  static class OfAClassTest {
    static Cluster first;

    @BeforeAll
    static void remember(Cluster cluster) {
      first = cluster;
    }

    @RepeatedTest(2)
    void theFaultsOfATestAreHealedBeforeTheNext(Cluster cluster) throws Exception {
      write(cluster, "a");
      cluster.fail(Requests.of("Produce").always(), "MESSAGE_TOO_LARGE");
      cluster.kill(2);
    }

    @Test
    void faultsTakeKafkasConstantsAndSelectRequests(Cluster cluster) throws Exception {
      try (var other = cluster.expect(Requests.of(ApiKeys.PRODUCE).topic("b").partition(0));
          var fault = cluster.fail(ApiKeys.PRODUCE, Errors.MESSAGE_TOO_LARGE)) {
        assertTrue(assertThrows(ExecutionException.class, () -> write(cluster, "b")).getCause() instanceof RecordTooLargeException);
        assertEquals(0, write(cluster, "b"));
        assertEquals(1, other.await().fired());
      }
      assertNotEquals(cluster.leader("b", 1), cluster.moveLeader("b", 1));
      assertNotEquals(cluster.coordinator("g"), cluster.moveCoordinator("g"));
      assertEquals(cluster.addNode(), cluster.bootstrapServers().split(",").length);
    }

    @Nested
    class Inner {
      @Test
      void sharesTheCluster(Cluster cluster) {
        assertSame(first, cluster);
      }
    }
  }

  @OrdealCluster(scope = OrdealCluster.Scope.METHOD, topics = "a")
  @Execution(ExecutionMode.CONCURRENT)
  static class ParallelTest {
    static final CyclicBarrier BOTH = new CyclicBarrier(2);
    static final Set<Cluster> CLUSTERS = ConcurrentHashMap.newKeySet();

    @RepeatedTest(2)
    void eachHasItsOwnCluster(Cluster cluster) throws Exception {
      CLUSTERS.add(cluster);
      BOTH.await(2, TimeUnit.MINUTES);
      assertEquals(0, write(cluster, "a"));
    }

    @AfterAll
    static void haveStopped() {
      assertEquals(2, CLUSTERS.size());
      CLUSTERS.forEach(cluster -> assertThrows(IllegalStateException.class, cluster::heal));
    }
  }

  @OrdealCluster(scope = OrdealCluster.Scope.RUN, topics = "a")
  static class OfARunTest {
    static long written;

    @Test
    void seesTheRecordsOfTheOtherClass(Cluster cluster) throws Exception {
      assertEquals(written++, write(cluster, "a"));
    }
  }

  static class OfTheSameRunTest extends OfARunTest {}
}
