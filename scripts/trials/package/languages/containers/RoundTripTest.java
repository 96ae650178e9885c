import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.testcontainers.junit.jupiter.Container;
import org.testcontainers.junit.jupiter.Testcontainers;
import org.testcontainers.kafka.KafkaContainer;

/** Plain clients write and read. */
@Testcontainers
class RoundTripTest {
  @Container static KafkaContainer kafka = new KafkaContainer("apache/kafka:3.8.0");

  @Test
  void readsWhatItWrote() throws Exception {
    Map<String, Object> config = Map.of("bootstrap.servers", kafka.getBootstrapServers(), "group.id", "readers", "auto.offset.reset", "earliest");
    try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
        var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      producer.send(new ProducerRecord<>("messages", "key", "value")).get();
      consumer.subscribe(List.of("messages"));
      assertEquals("value", consumer.poll(Duration.ofMinutes(1)).iterator().next().value());
    }
  }
}
