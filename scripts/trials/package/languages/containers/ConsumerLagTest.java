import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.testcontainers.junit.jupiter.Container;
import org.testcontainers.junit.jupiter.Testcontainers;
import org.testcontainers.kafka.KafkaContainer;

/** The lag of a group is computed from its committed offset. */
@Testcontainers
class ConsumerLagTest {
  @Container static KafkaContainer kafka = new KafkaContainer("apache/kafka:3.8.0");

  @Test
  void lagsByTheUnreadRecords() throws Exception {
    var jobs = new TopicPartition("jobs", 0);
    Map<String, Object> config = Map.of("bootstrap.servers", kafka.getBootstrapServers(), "group.id", "workers",
        "auto.offset.reset", "earliest", "max.poll.records", 2, "enable.auto.commit", false);
    try (var admin = Admin.create(config);
        var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
        var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      for (int job = 0; job < 5; job++) {
        producer.send(new ProducerRecord<>("jobs", "job " + job)).get();
      }
      consumer.subscribe(List.of("jobs"));
      assertEquals(2, consumer.poll(Duration.ofMinutes(1)).count());
      consumer.commitSync();
      long committed = admin.listConsumerGroupOffsets("workers").partitionsToOffsetAndMetadata().get().get(jobs).offset();
      assertEquals(3, admin.listOffsets(Map.of(jobs, OffsetSpec.latest())).partitionResult(jobs).get().offset() - committed);
    }
  }
}
