import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.junit.jupiter.api.Test;
import org.testcontainers.junit.jupiter.Container;
import org.testcontainers.junit.jupiter.Testcontainers;
import org.testcontainers.kafka.KafkaContainer;

/** Kafka Streams counts words exactly once, through a repartition topic and a changelog. */
@Testcontainers
class WordCountTest {
  @Container static KafkaContainer kafka = new KafkaContainer("apache/kafka:3.8.0");

  @Test
  void counts() throws Exception {
    var settings = new Properties();
    settings.putAll(Map.of("bootstrap.servers", kafka.getBootstrapServers(), "application.id", "words", "processing.guarantee", "exactly_once_v2",
        "state.dir", Files.createTempDirectory("state").toString(), "default.key.serde", Serdes.StringSerde.class, "default.value.serde", Serdes.StringSerde.class));
    var twice = new CountDownLatch(1);
    var builder = new StreamsBuilder();
    builder.<String, String>stream("lines").flatMapValues(line -> List.of(line.split(" "))).groupBy((key, word) -> word).count().toStream()
        .filter((word, count) -> word.equals("be") && count == 2).foreach((word, count) -> twice.countDown());
    try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
        var streams = new KafkaStreams(builder.build(), settings)) {
      producer.send(new ProducerRecord<>("lines", "to be or not to be")).get();
      streams.start();
      assertTrue(twice.await(120, TimeUnit.SECONDS));
    }
  }
}
