import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;
import org.testcontainers.junit.jupiter.Container;
import org.testcontainers.junit.jupiter.Testcontainers;
import org.testcontainers.kafka.KafkaContainer;

/** Spring Boot gets the address of the container as a dynamic property. */
@SpringBootTest(properties = "spring.kafka.consumer.auto-offset-reset=earliest")
@Testcontainers
class DynamicPropertyTest {
  @Container static KafkaContainer kafka = new KafkaContainer("apache/kafka:3.8.0");
  @Autowired KafkaTemplate<String, String> template;
  @Autowired App app;

  @DynamicPropertySource
  static void properties(DynamicPropertyRegistry registry) {
    registry.add("spring.kafka.bootstrap-servers", () -> kafka.getBootstrapServers());
  }

  @Configuration
  @EnableAutoConfiguration
  static class App {
    final BlockingQueue<String> prices = new LinkedBlockingQueue<>();

    @Bean
    NewTopic prices() {
      return new NewTopic("prices", 3, (short) 1);
    }

    @KafkaListener(topics = "prices", groupId = "shops", concurrency = "3")
    void update(String price) {
      prices.add(price);
    }
  }

  @Test
  void updatesAPrice() throws Exception {
    template.send("prices", 2, "product", "14.50");
    assertEquals("14.50", app.prices.poll(60, TimeUnit.SECONDS));
  }
}
