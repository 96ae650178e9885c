import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Configuration;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.kafka.test.context.EmbeddedKafka;
import org.springframework.kafka.test.utils.KafkaTestUtils;

/** The application writes, and the test reads with KafkaTestUtils. */
@SpringBootTest(properties = "spring.kafka.producer.bootstrap-servers=${spring.embedded.kafka.brokers}")
@EmbeddedKafka(topics = "events")
class TestUtilsTest {
  @Autowired EmbeddedKafkaBroker broker;
  @Autowired KafkaTemplate<String, String> template;

  @Configuration
  @EnableAutoConfiguration
  static class App {}

  @Test
  void publishes() {
    var settings = KafkaTestUtils.consumerProps(broker.getBrokersAsString(), "readers", false);
    try (var consumer = new DefaultKafkaConsumerFactory<>(settings, new StringDeserializer(), new StringDeserializer()).createConsumer()) {
      consumer.subscribe(List.of("events"));
      template.send("events", "key", "created");
      assertEquals("created", KafkaTestUtils.getSingleRecord(consumer, "events").value());
    }
  }
}
