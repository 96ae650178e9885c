// Run `./ordeal package` in a clone, and then `mvn test -Dordeal.repository=file://CLONE/dist/maven` in this directory.
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import ordeal.junit.Cluster;
import ordeal.junit.OrdealCluster;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;

@OrdealCluster(nodes = 3, topics = {"orders", "bills"})
class BillingTest {
  static final TopicPartition ORDERS = new TopicPartition("orders", 0);

  @Test
  void survivesAFailedCommitAndTheLossOfALeader(Cluster cluster) throws Exception {
    Map<String, Object> config = Map.of("bootstrap.servers", cluster.bootstrapServers(), "group.id", "billing");
    try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
        var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      producer.send(new ProducerRecord<>("orders", "order 1")).get();
      consumer.assign(List.of(ORDERS));
      consumer.seek(ORDERS, 0);
      for (var order : consumer.poll(Duration.ofMinutes(1))) {
        producer.send(new ProducerRecord<>("bills", "bill for " + order.value())).get();
      }

      try (var fault = cluster.fail("OffsetCommit", "REBALANCE_IN_PROGRESS")) { // closing it fails the test unless it has fired
        assertThrows(RebalanceInProgressException.class, consumer::commitSync);
      }
      consumer.commitSync();

      cluster.kill(cluster.leader("bills", 0));
      assertEquals(1, producer.send(new ProducerRecord<>("bills", "bill for order 2")).get().offset());
    }
  }
}
