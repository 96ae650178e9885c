import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Configuration;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.test.context.EmbeddedKafka;
import org.springframework.test.annotation.DirtiesContext;

/** A Spring Boot listener gets what a template sends. */
@SpringBootTest(properties = "spring.kafka.consumer.auto-offset-reset=earliest")
@DirtiesContext
@EmbeddedKafka(topics = "greetings")
class ListenerTest {
  @Autowired KafkaTemplate<String, String> template;
  @Autowired App app;

  @Configuration
  @EnableAutoConfiguration
  static class App {
    final BlockingQueue<String> received = new LinkedBlockingQueue<>();

    @KafkaListener(topics = "greetings", groupId = "greeters")
    void receive(String text) {
      received.add(text);
    }
  }

  @Test
  void receives() throws Exception {
    template.send("greetings", "hello");
    assertEquals("hello", app.received.poll(60, TimeUnit.SECONDS));
  }
}
